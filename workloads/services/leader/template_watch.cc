#include "workloads/services/leader/template_watch.h"

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/unprotected.h"
#include "workloads/services/spec/container_template.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr base::milliseconds templateDelay(500), pauseAfterRefusal(30'000);
// The record of its successor, on another node, may come a moment later.
constexpr base::milliseconds removedAfter(1'000);

// Returns nullptr unless a service of this name was made from a container.
const Service* scaledService(const ServiceDirectory& directory, const std::string& name) {
  const Service* service = directory.service(name).object;
  return service && service->asked.name == name && !service->asked.madeOf.empty() ? service
                                                                                  : nullptr;
}

}  // namespace

TemplateWatch::TemplateWatch(Parts parts)
    : parts_(parts),
      controller_(
          parts_, {.name = "service-templates", .delay = templateDelay}, [this] { reconcile(); },
          [this] { templates_.clear(); }) {
  parts_.directory.onChange([this](const ServiceDirectory::Change&) { controller_.wake(); });
  parts_.feed.onAny([this] {
    if (!templates_.empty()) controller_.wake();
  });
  parts_.feed.on(catalog::containerKind,
                 {[this](const auto& record) {
                    if (std::string name = serviceMadeOf(record.value); !name.empty()) {
                      templates_[record.name] = std::move(name);
                      controller_.wake();
                    }
                  },
                  [this](const cluster::NodeId&, const std::string& id) { templates_.erase(id); }});
}

// Whether its template would be known if it was still there.
bool TemplateWatch::isHeardOf(const Service& service) const {
  const std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  return std::any_of(nodes.begin(), nodes.end(), [&](const cluster::Node& each) {
    return each.up && each.complete && service.asked.madeOf.starts_with(each.id.text());
  });
}

void TemplateWatch::reconcile() {
  // No node leads the services until the first one exists, and a template may be that one.
  const bool isFirst = parts_.directory.term() == 0 && parts_.leadership.isLeader();
  if (!parts_.leadership.isServiceLeader() && !isFirst) return;
  if (controller_.hasTasks()) return controller_.wake();
  const base::Time now = parts_.loop.now();
  std::erase_if(pausedUntil_, [&](const auto& each) { return now >= each.second; });
  // By service, the newest that runs; nullptr if none does.
  std::map<std::string, const catalog::ContainerIndex::Entry*> newest;
  for (const auto& [id, name] : templates_) {
    const catalog::ContainerIndex::Entry *entry = parts_.index.find(id).entry,
                                         *&known = newest[name];
    if (entry && entry->second.running && (!known || known->second.created < entry->second.created))
      known = entry;
  }
  std::map<std::string, std::string> specs;  // to apply
  for (const auto& [name, entry] : newest) {
    if (!entry) continue;
    const std::string origin = std::string(entry->second.owner.text()) + "/" + entry->first;
    const Service* service = parts_.directory.service(name).object;
    const cluster::Record* spec =
        parts_.records.find(entry->second.owner, catalog::specRecordOf(entry->first));
    if (spec && (!service || service->asked.madeOf != origin))
      specs[name] = specFromTemplate(spec->value, name, origin);
  }
  const std::map<std::string, base::Time> before = std::exchange(goneSince_, {});
  for (const auto& [id, service] : parts_.directory.services()) {
    const std::string& name = service.asked.name;
    if (service.asked.madeOf.empty() || newest.contains(name) || !isHeardOf(service)) continue;
    goneSince_[name] = before.contains(name) ? before.at(name) : now;
    if (now >= goneSince_[name] + removedAfter) specs[name] = "";
  }
  for (auto& [name, spec] : specs) {
    if (!pausedUntil_.contains(name)) controller_.spawn(apply(name, std::move(spec)));
  }
  if (!specs.empty() || !goneSince_.empty()) controller_.wake();
}

// A member's template must pass the allow-list, and cannot take over the service of an admin's
// protected template that still runs. The limits apply to any that a member could have created.
base::Task<> TemplateWatch::guard(std::string name, std::string spec) const {
  const ServiceAccess& access = parts_.edits.access();
  const Service next = parts_.edits.check(ServiceSpec(spec));
  const allowlist::Verdict verdict = access.judge(next);
  if (!verdict.isAllowed() && isMembersTemplate(next)) throw base::ApiError(403, verdict.refusal);
  if (!verdict.isAllowed()) co_return;
  const Service* service = scaledService(parts_.directory, name);
  access.requireRoom(access.growth(service, next));
  if (!service || isMembersTemplate(*service) || !isMembersTemplate(next)) co_return;
  const std::string& origin = service->asked.madeOf;
  const auto* former = parts_.index.find(origin.substr(origin.find('/') + 1)).entry;
  if (former && former->second.running)
    co_await catalog::requireUnprotected(access.restrictions(),
                                         allowlist::Reference::Kind::container, former->first);
}

// Without a spec it is removed. A service that somebody else has made is never changed.
base::Task<> TemplateWatch::apply(std::string name, std::string spec) {
  ServiceSpec document(spec);
  try {
    if (!spec.empty() && parts_.edits.access().restrictions().hasDeployers)
      co_await guard(name, spec);
    const Service* service = scaledService(parts_.directory, name);
    if (spec.empty()) {
      co_await parts_.edits.removeService(name);
    } else if (service) {
      ServiceEdits::Update update{service->index};
      co_await parts_.edits.updateService(name, std::move(document), std::move(update));
    } else {
      std::string noAuth;
      co_await parts_.edits.createService(std::move(document), std::move(noAuth), Rights::admin);
    }
  } catch (const base::ApiError& refused) {
    pausedUntil_[name] = parts_.loop.now() + pauseAfterRefusal;
    parts_.log.warn("failed to update a service from its template container",
                    {{"service", name}, {"reason", refused.what()}});
  }
}

}  // namespace services
