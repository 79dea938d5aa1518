#include "workloads/apps/stack_access.h"

#include <algorithm>

#include "access/allowlist/inspections.h"
#include "access/allowlist/requests.h"
#include "cluster/catalog/unprotected.h"
#include "workloads/apps/catalog_object.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/service_rules.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/store/protection_warnings.h"

namespace apps {
namespace {

// Returns a link or a catalog that reads from Git with the secret and has these rights, or an empty
// string.
std::string userOfSecret(const Site& site, const Stacks& stacks, const std::string& secret,
                         services::Rights rights, const std::string& exceptStack = "") {
  const auto uses = [&](const GitRemote& remote) {
    if (remote.secret.empty() || remote.isRestricted != (rights == services::Rights::member))
      return false;
    const services::DataObject* used =
        site.services.directory.data(services::DataKind::secret, remote.secret).object;
    return used && used->name == secret;
  };
  for (const auto& [id, each] : stacks.all()) {
    if (each.name != exceptStack && each.git && uses(each.git->remote))
      return "link of stack " + each.name;
  }
  for (const auto& [id, each] : site.context.store.list(catalogKind)) {
    if (uses(each.remote)) return "catalog " + each.name;
  }
  return {};
}

}  // namespace

std::string joinedRefusals(const std::vector<std::string>& refusals) {
  std::string text;
  for (const std::string& each : refusals) text.append(text.empty() ? "" : "\n").append(each);
  return text;
}

void requireAdminsLinkStays(const Stack& stack, const std::optional<GitLink>& next) {
  if (stack.git && stack.git->remote.hasAdminsSecret() && !(next && next->remote.hasAdminsSecret()))
    throw base::ApiError(403, "stack " + stack.name + " follows " + stack.git->remote.text() +
                                  " with an admin's secret, so only an admin can remove it or "
                                  "deploy it from another source");
}

StackAccess::StackAccess(Site site, const Stacks& stacks) : site_(site), stacks_(stacks) {
  site.services.access.countAsData(contentKind.prefix);
  // A token that can push would let a member write what is deployed with an admin's rights.
  site.services.access.protectSecretsOf([this](const std::string& secret) {
    const std::string user = userOfSecret(site_, stacks_, secret, services::Rights::admin);
    return user.empty() ? user : "an admin's " + user;
  });
  site.services.access.judgeStoredStacksWith([this](const std::string& name) {
    const Stack* stack = stacks_.find(name);
    if (!stack || stack->revisions.empty() || stack->current().state == Revision::State::deployed)
      return allowlist::Verdict();
    try {
      return judge(stacks_.content(stack->current()).specs);
    } catch (const base::ApiError&) {
      return allowlist::Verdict();  // its content has not arrived, so nothing of it was created
    }
  });
}

// A stack's spec names its secrets and configs, and the allow-list takes their IDs. Those that do
// not exist yet get none.
services::Service StackAccess::serviceOf(const std::string& text) const {
  const JsonEdit named(text);
  JsonEdit spec(text);
  for (const DataNames& names : dataKinds) {
    spec.erase(names.list);
    for (const Json& each : base::elements(named[names.list])) {
      const services::DataObject* data = stacks_.data(names.kind, plainText(at(each, names.name)));
      spec.append(names.list, JsonEdit(jsonText(each)).setText(names.id, data ? data->id : ""));
    }
  }
  services::Service service;
  services::setSpec(service, services::normalizedSpec(services::ServiceSpec(spec.json())));
  return service;
}

allowlist::Verdict StackAccess::judge(const StackSpecs& specs) const {
  const allowlist::Rules& rules = site_.context.restrictions.rules;
  allowlist::Verdict whole;
  auto add = [&whole](const std::string& name, allowlist::Verdict part) {
    if (whole.isAllowed() && !part.isAllowed()) whole.refusal = name + ": " + part.refusal;
    std::ranges::move(part.references, std::back_inserter(whole.references));
  };
  for (const auto& [name, spec] : specs.services)
    add(name, site_.services.access.check(serviceOf(spec)));
  for (const auto& [name, request] : specs.networks)
    add(name, allowlist::checkBody(allowlist::Body::network, request, rules));
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : specs.data(names.kind))
      add(name, allowlist::checkBody(allowlist::Body::data, data.spec, rules));
  }
  return whole;
}

// An admin grants exceptions to members, and not to everyone who can push a branch.
std::string StackAccess::whyNotInPreview(const StackSpecs& specs) const {
  allowlist::Rules rules = site_.context.restrictions.rules;
  std::erase_if(rules.exceptions, [](const std::string& each) {
    return each != "gpus" && !each.starts_with("runtime=") && !each.starts_with("log-driver=");
  });
  const services::NetworkName asWritten = [](const std::string& name) { return name; };
  for (const auto& [name, spec] : specs.services) {
    const std::string refusal = services::checkService(serviceOf(spec), asWritten, rules).refusal;
    // The rest of a refusal recommends the exception.
    if (!refusal.empty()) return name + ": " + refusal.substr(0, refusal.find("; "));
  }
  return {};
}

void StackAccess::requireAllowed(const std::string& stack, const Revision& revision) const {
  const allowlist::Verdict verdict = judge(stacks_.content(revision).specs);
  if (!verdict.isAllowed()) catalog::refuseProtected("stack " + stack, verdict.refusal);
}

base::Task<> StackAccess::requireReadable(std::string stack, const Revision& revision) const {
  allowlist::Verdict verdict = judge(stacks_.content(revision).specs);
  if (!verdict.isAllowed()) catalog::refuseProtected("stack " + stack, verdict.refusal);
  co_await catalog::requireUnprotected(site_.context.restrictions, std::move(verdict.references));
}

base::Task<> StackAccess::requireUnprotected(std::string name) const {
  if (const std::string why = site_.services.access.whyStackProtected(name); !why.empty())
    catalog::refuseProtected("stack " + name, why);
  if (const Stack* stack = stacks_.find(name)) requireAllowed(name, stack->current());
  std::vector<std::string> serviceIds;
  auto services = stacks_.services(name);
  serviceIds.reserve(services[name].size());
  for (const services::Service* each : services[name]) serviceIds.push_back(each->id);
  std::vector<std::string> groups{name};
  std::vector<allowlist::Reference> none;
  co_await catalog::requireUnprotected(site_.context.restrictions, std::move(none),
                                       std::move(groups));
  for (const std::string& each : serviceIds)
    co_await site_.services.access.requireUnprotected(each);
}

base::Task<> StackAccess::admit(const StackSpecs& wanted, const Change& change) const {
  const services::ServiceAccess& access = site_.services.access;
  const catalog::Restrictions& restrictions = site_.context.restrictions;
  const bool stays = change.action != Change::Action::remove;
  if (change.kind == "service" && stays) {
    const services::Service service = serviceOf(wanted.services.at(change.name));
    const services::Service* running = stacks_.service(change.name);
    if (running && services::routeLabelsOf(running->spec) != services::routeLabelsOf(service.spec))
      access.admitRouteChange(*running);
    co_await access.admit(service);
  }
  if (change.kind == "network") {
    std::vector<allowlist::Reference> network{
        {allowlist::Reference::Kind::network, change.name, ""}};
    std::vector<std::string> groups;
    if (stays) {
      const std::string& request = wanted.networks.at(change.name);
      const allowlist::Verdict verdict =
          allowlist::checkBody(allowlist::Body::network, request, restrictions.rules);
      if (!verdict.isAllowed()) throw base::ApiError(403, verdict.refusal);
      groups = allowlist::groupsOf(textMembers(JsonEdit(request)["Labels"]));
    }
    co_await catalog::requireUnprotected(restrictions, std::move(network), std::move(groups));
  }
  for (const DataNames& names : dataKinds) {
    if (change.kind != names.word) continue;
    const services::DataObject* present = stacks_.data(names.kind, change.name);
    if (present && change.action != Change::Action::none)
      co_await access.requireUnprotected(names.kind, present->id);
    if (stays) co_await access.admitData(wanted.data(names.kind).at(change.name).spec);
  }
}

base::Task<std::vector<std::string>> StackAccess::refusalsOf(const StackSpecs& wanted,
                                                             const Changes& changes) const {
  std::vector<std::string> refusals;
  for (const Change& each : changes) {
    base::Task<> admission = admit(wanted, each);
    const base::Status admitted = co_await base::statusOf(std::move(admission));
    if (admitted.code() != 403) admitted.throwIfFailed();
    if (!admitted.ok())
      refusals.push_back(
          std::string(each.kind).append(" " + each.name).append(": " + admitted.why()));
  }
  co_return refusals;
}

base::Task<bool> StackAccess::isProtected(std::string stack) const {
  if (!site_.context.restrictions.hasDeployers) co_return false;
  base::Task<> check = requireUnprotected(std::move(stack));
  const base::Status unprotected = co_await base::statusOf(std::move(check));
  co_return unprotected.code() == 403;
}

bool StackAccess::hasMembersTemplate(const StackSpecs& specs) const {
  return std::ranges::any_of(specs.services, [this](const auto& each) {
    const services::Service* service = stacks_.service(each.first);
    return service && service->isRestricted(service->revision);
  });
}

base::Task<std::vector<std::string>> StackAccess::warningsOf(const Stack& stack,
                                                             const StackSpecs& wanted) const {
  const catalog::Restrictions& restrictions = site_.context.restrictions;
  if (!restrictions.hasDeployers) co_return std::vector<std::string>();
  services::WantedServices planned;
  for (const auto& [name, spec] : wanted.services) planned.services.push_back(serviceOf(spec));
  planned.isProtected = !judge(wanted).isAllowed();
  const services::DataObject* token =
      stack.git && stack.git->remote.hasAdminsSecret()
          ? site_.services.directory.data(services::DataKind::secret, stack.git->remote.secret)
                .object
          : nullptr;
  const std::string tokenName = token ? token->name : "";
  planned.token = tokenName;
  std::vector<std::string> warnings = co_await services::protectionWarnings(
      site_.services.access, site_.services.directory, site_.overlay.networks, std::move(planned));
  const std::string user =
      userOfSecret(site_, stacks_, tokenName, services::Rights::member, stack.name);
  if (!user.empty())
    warnings.push_back("secret " + tokenName + " is protected, so the members' " + user +
                       " can no longer use it; give this stack a secret of its own");
  co_return warnings;
}

void StackAccess::requireRoom(const StackSpecs& wanted, const Changes& changes,
                              size_t contentBytes) const {
  const services::ServiceAccess& access = site_.services.access;
  services::ServiceAccess::Usage added;
  for (const Change& each : changes) {
    if (each.action == Change::Action::none || each.action == Change::Action::remove) continue;
    added.networks += each.kind == "network" && each.action == Change::Action::create;
    added.objects += each.action == Change::Action::create;
    added.data = static_cast<int64_t>(2 * contentBytes);  // the revision, and its objects
    if (each.kind != "service") continue;
    const services::ServiceAccess::Usage growth =
        access.growth(stacks_.service(each.name), serviceOf(wanted.services.at(each.name)));
    added.services += growth.services;
    added.containers += growth.containers;
  }
  access.requireRoom(added);
}

}  // namespace apps
