#include "workloads/apps/model/removals.h"

#include <algorithm>
#include <set>

#include "docker/mount_source.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/model/writers.h"
#include "workloads/services/node/route_checks.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

// Returns what only one service should have at a time.
std::set<std::string> exclusiveResourcesOf(const std::string& text) {
  std::set<std::string> held;
  const services::Spec spec = services::readSpec(services::ServiceSpec(text));
  for (const services::ServicePort& each : spec.ports) {
    if (each.published != 0)
      held.insert("port " + std::to_string(each.published) + "/" + each.protocol);
  }
  for (const services::ServiceNetwork& network : spec.networks) {
    if (network.target == "host") held.insert("the host's ports");
    for (const std::string& each : network.aliases) held.insert("alias " + each);
  }
  const JsonEdit json(text);
  const JsonEdit host(
      base::text(json["TaskTemplate.ContainerSpec.Labels"], "io.drover.host-config"));
  for (const auto& port : membersOf(host["PortBindings"])) {
    for (const Json& each : base::elements(*port.second))
      held.insert("host port " + plainText(at(each, "HostPort")));
  }
  for (const Json& each : base::elements(host["Devices"]))
    held.insert("device " + plainText(at(each, "PathOnHost")));
  if (!wantsTasks(text)) return held;
  for (const auto& each : writerOfService(text).sources) {
    if (each.second || !docker::isSystemPath(each.first)) held.insert("data " + each.first);
  }
  return held;
}

labels::Routes routesOfService(const std::string& text) {
  return services::servedRoutesOf(services::ServiceSpec(text));
}

bool hasSameRoutes(const labels::Routes& one, const labels::Routes& other) {
  const auto hasSameOptions = [](const labels::ServiceOptions& first,
                                 const labels::ServiceOptions& second) { return first == second; };
  return one.routers == other.routers && one.middlewares == other.middlewares &&
         std::ranges::equal(one.services, other.services, hasSameOptions);
}

using Conditions = std::vector<labels::Condition>;

Conditions conditionsOfDropped(const StackSpecs& live, const StackSpecs& wanted) {
  Conditions all;
  for (const auto& [name, text] : live.services) {
    if (wanted.services.contains(name)) continue;
    for (const labels::Router& each : routesOfService(text).routers)
      all.insert(all.end(), each.any.begin(), each.any.end());
  }
  return all;
}

// Returns whether `old` and the other `dropped` routes would get all requests of `next`.
bool shadowsRouter(const labels::Router& old, const labels::Router& next,
                   const Conditions& dropped) {
  if (next.isUdp) return old.isUdp && old.entries == next.entries;
  const auto isDropped = [&dropped](const auto& each) {
    return std::ranges::contains(dropped, each);
  };
  return std::ranges::find_first_of(next.any, old.any) != next.any.end() &&
         std::ranges::all_of(next.any, isDropped);
}

// The older definition of a name or a rule wins, also over the options of the new tasks.
bool overridesRoutes(const labels::Routes& old, const labels::Routes& next,
                     const Conditions& dropped) {
  const auto anyPair = [](const auto& first, const auto& second, auto differ) {
    return std::ranges::find_first_of(first, second, differ) != first.end();
  };
  const auto routersDiffer = [&dropped](const labels::Router& one, const labels::Router& other) {
    return one.name == other.name || shadowsRouter(one, other, dropped);
  };
  const auto servicesDiffer = [](const labels::RoutedService& one,
                                 const labels::RoutedService& other) {
    const labels::ServiceOptions &options = one, &others = other;
    return one.name == other.name && options != others;
  };
  const auto middlewaresDiffer = [](const labels::Middleware& one,
                                    const labels::Middleware& other) {
    return one.name == other.name && one != other;
  };
  // Both versions may have two routers for one rule, as for HTTP and HTTPS.
  std::vector<labels::Router> changed = next.routers;
  std::erase_if(changed,
                [&old](const auto& each) { return std::ranges::contains(old.routers, each); });
  return anyPair(old.routers, changed, routersDiffer) ||
         anyPair(old.services, next.services, servicesDiffer) ||
         anyPair(old.middlewares, next.middlewares, middlewaresDiffer);
}

}  // namespace

bool conflictsWithRevision(const std::string& name, const StackSpecs& live,
                           const StackSpecs& wanted, const std::set<uint16_t>& entryPorts) {
  const std::string& dropped = live.services.at(name);
  const std::set<std::string> held = exclusiveResourcesOf(dropped);
  const bool isProxy = std::ranges::any_of(entryPorts, [&held](uint16_t each) {
    return held.contains("port " + std::to_string(each) + "/tcp");
  });
  const labels::Routes droppedRoutes = routesOfService(dropped);
  const Conditions droppedConditions = conditionsOfDropped(live, wanted);
  return std::ranges::any_of(wanted.services, [&](const auto& service) {
    std::set<std::string> gained = exclusiveResourcesOf(service.second);
    const labels::Routes routes = routesOfService(service.second);
    if (isProxy && !routes.empty()) return true;
    bool competes = overridesRoutes(droppedRoutes, routes, droppedConditions);
    if (const auto before = live.services.find(service.first); before != live.services.end()) {
      for (const std::string& each : exclusiveResourcesOf(before->second)) gained.erase(each);
      competes = competes && !hasSameRoutes(routes, routesOfService(before->second));
    }
    return competes || std::ranges::find_first_of(gained, held) != gained.end();
  });
}

}  // namespace apps
