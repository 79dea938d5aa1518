#include "workloads/services/store/service_events.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr size_t maxEvents = 256;
constexpr Instant newFor = std::chrono::seconds(10);

std::string imageOf(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  return std::string(base::text(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Image"));
}

// What dockerd tells of an update: whatever is not as it was, before and after.
void noteChanges(std::map<std::string, std::string>& attributes, const Service& before,
                 const Service& now) {
  auto note = [&](const std::string& what, const std::string& old, const std::string& fresh) {
    if (old == fresh) return;
    attributes[what + ".old"] = old;
    attributes[what + ".new"] = fresh;
  };
  note("image", imageOf(before), imageOf(now));
  note("replicas", std::to_string(before.asked.replicas), std::to_string(now.asked.replicas));
  note("updatestate", std::string(nameOf(before.status.state)),
       std::string(nameOf(now.status.state)));
}

}  // namespace

std::string shown(const ServiceEvent& event) {
  base::JsonWriter json;
  json.object().member("Type", event.type).member("Action", event.action);
  json.object("Actor").member("ID", event.id).object("Attributes");
  for (const auto& [key, value] : event.attributes) json.member(key, value);
  json.endObject().endObject().member("scope", event.scope);
  json.member("time", event.at.count() / 1'000'000'000).member("timeNano", event.at.count());
  return json.endObject().text();
}

bool passes(const docker::FilteredQuery& query, const ServiceEvent& event) {
  auto name = event.attributes.find("name");
  auto is = [&](std::string_view filter, auto fits) {
    std::vector<std::string> values = query.values(filter);
    return values.empty() || std::any_of(values.begin(), values.end(), fits);
  };
  for (const char* other : {"container", "image", "daemon", "plugin"}) {
    if (!query.values(other).empty()) return false;
  }
  for (const char* kind : {"service", "secret", "config", "node", "volume", "pool", "network"}) {
    bool isIt = is(kind, [&](const std::string& wanted) {
      return event.type == kind && (event.id.starts_with(wanted) ||
                                    (name != event.attributes.end() && name->second == wanted));
    });
    if (!isIt) return false;
  }
  return is("type", [&](const std::string& type) { return type == event.type; }) &&
         is("event", [&](const std::string& action) { return action == event.action; }) &&
         is("scope", [&](const std::string& scope) { return scope == event.scope; }) &&
         query.values("label").empty();
}

ServiceEvents::ServiceEvents(ServiceDirectory& directory) {
  directory.onChange([this](const ServiceDirectory::Change& change) { learn(change); });
}

void ServiceEvents::learn(const ServiceDirectory::Change& change) {
  constexpr std::array<const char*, 3> actions{"create", "update", "remove"};
  // Of one that was replaced the new one tells.
  if (change.data && !change.data->successor.empty()) return;
  ServiceEvent event;
  // What was there before this node came is told to it as new.
  const std::string& created = change.service ? change.service->created : change.data->created;
  bool isOld = created < base::rfc3339(base::wallTime() - newFor);
  if (isOld && change.what == ServiceDirectory::Change::What::create) return;
  event.action = actions[static_cast<size_t>(change.what)];
  if (change.service) {
    event.type = "service";
    event.id = change.service->id;
    event.attributes["name"] = change.service->asked.name;
    if (change.before) noteChanges(event.attributes, *change.before, *change.service);
  } else {
    event.type = nameOf(change.kind);
    event.id = change.data->id;
    event.attributes["name"] = change.data->name;
  }
  add(std::move(event));
}

void ServiceEvents::add(ServiceEvent event) {
  event.number = ++number_;
  event.at = base::wallTime();
  events_.push_back(std::move(event));
  if (events_.size() > maxEvents) events_.pop_front();
  changed_.fire();
}

}  // namespace services
