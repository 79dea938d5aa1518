#include "apps/route_changes.h"

#include <algorithm>

#include "apps/model/json_edit.h"
#include "apps/model/stopping.h"
#include "ingress/routing/route_rivals.h"
#include "services/node/route_checks.h"

namespace apps {
namespace {

// Each service stands for its containers. A clone gets only the requests that its original passes.
ingress::AllServed routedServices(const StackSpecs& specs) {
  ingress::AllServed all;
  for (const auto& [name, text] : specs.services) {
    if (!labels::mayAskForRoutes(text) || text.find(labels::cloneLabel) != text.npos) continue;
    ingress::Served& served = all[name];
    served.workload = name;
    served.standing = ingress::Served::Standing::ready;
    served.routes = services::servedRoutesOf(services::ServiceSpec(startedSpec(text)));
  }
  return all;
}

std::set<uint16_t> publishedPorts(const StackSpecs& specs) {
  std::set<uint16_t> ports;
  for (const auto& service : specs.services) {
    const JsonEdit spec(service.second);
    for (const Json& each : base::elements(spec["EndpointSpec.Ports"]))
      ports.insert(static_cast<uint16_t>(base::number(each, "PublishedPort")));
  }
  return ports;
}

std::set<std::string> rivalsWithin(const ingress::AllServed& all,
                                   const std::vector<ingress::Entry>& entries) {
  std::set<std::string> rivals;
  for (const auto& each : all) {
    for (const auto& other : all) {
      if (other.first >= each.first) break;
      const std::string rival =
          rivalOf(each.second.routes, all, entries,
                  [&](const std::string& name) { return name != other.first; });
      if (!rival.empty()) rivals.insert("service " + each.first + ": " + rival);
    }
  }
  return rivals;
}

// Returns why the load balancer could not serve the router with the definitions of these services.
std::vector<std::string> whyRouterFails(const labels::Router& router,
                                        const ingress::AllServed& stack,
                                        const ingress::Balancer& balancer) {
  labels::Routes routes;
  routes.routers = {router};
  for (const auto& [name, served] : stack) {
    std::ranges::copy(served.routes.services, std::back_inserter(routes.services));
    std::ranges::copy(served.routes.middlewares, std::back_inserter(routes.middlewares));
  }
  return balancer.warningsFor(routes);
}

std::string firstNew(const std::vector<std::string>& now, const std::vector<std::string>& before) {
  const auto found = std::ranges::find_if(
      now, [&before](const std::string& each) { return std::ranges::count(before, each) == 0; });
  return found == now.end() ? std::string() : *found;
}

// A rule that cannot be read leaves a warning, and no router for its requests.
std::string whyRouterIsLost(const labels::Router& router, const std::string& service,
                            const ingress::AllServed& before, const ingress::AllServed& after,
                            const ingress::Balancer& balancer) {
  const labels::Routes& next = after.at(service).routes;
  auto successor = std::ranges::find(next.routers, router.name, &labels::Router::name);
  if (successor == next.routers.end())
    successor = std::ranges::find(next.routers, router.any, &labels::Router::any);
  const std::string warning = firstNew(next.warnings, before.at(service).routes.warnings);
  if (successor == next.routers.end() || (successor->any != router.any && !warning.empty()))
    return warning;
  if (!whyRouterFails(router, before, balancer).empty()) return {};
  return firstNew(whyRouterFails(*successor, after, balancer), {});
}

bool isBeingServed(const labels::Router& router, const ingress::Balancer& balancer) {
  return std::ranges::any_of(balancer.routeStatuses(), [&](const ingress::RouteStatus& each) {
    return each.name.substr(0, each.name.find('@')) == router.name &&
           each.state <= ingress::RouteStatus::State::degraded;
  });
}

void addMiddlewareNames(const labels::Routes& routes, std::set<std::string>& defined,
                        std::set<std::string>& used) {
  for (const labels::Middleware& each : routes.middlewares) {
    defined.insert(each.name);
    used.insert(each.chained.begin(), each.chained.end());
  }
  for (const labels::Router& each : routes.routers)
    used.insert(each.middlewares.begin(), each.middlewares.end());
}

// Returns the middlewares that the stack no longer defines, although a router still uses them.
std::set<std::string> droppedMiddlewares(const ingress::AllServed& before,
                                         const ingress::AllServed& after,
                                         const ingress::Balancer& balancer) {
  std::set<std::string> dropped, defined, used;
  for (const auto& [name, served] : before) {
    for (const labels::Middleware& each : served.routes.middlewares) dropped.insert(each.name);
  }
  if (dropped.empty()) return dropped;
  for (const auto& [name, served] : after) addMiddlewareNames(served.routes, defined, used);
  const auto isForeign = [&before](const std::string& name) { return !before.contains(name); };
  addMiddlewareNames(balancer.runningRoutesOf(isForeign), defined, used);
  std::erase_if(dropped,
                [&](auto& each) { return defined.contains(each) || !used.contains(each); });
  return dropped;
}

}  // namespace

std::vector<std::string> routesLostInChange(const StackSpecs& live, const StackSpecs& wanted,
                                            const ingress::Balancer& balancer) {
  if (!balancer.keepsEntries(publishedPorts(wanted))) return {};
  const ingress::AllServed before = routedServices(live), after = routedServices(wanted);
  std::set<std::string> problems = rivalsWithin(after, balancer.entries());
  for (const std::string& each : rivalsWithin(before, balancer.entries())) problems.erase(each);
  // Traefik's labels only draw warnings, unless this load balancer serves their route right now.
  for (const auto& [name, served] : before) {
    if (!after.contains(name)) continue;
    for (const labels::Router& router : served.routes.routers) {
      const std::string why = whyRouterIsLost(router, name, before, after, balancer);
      if (!why.empty() && isBeingServed(router, balancer))
        problems.insert(std::string("service ")
                            .append(name)
                            .append(" would lose route ")
                            .append(router.name)
                            .append(": ")
                            .append(why)
                            .append("; correct the label"));
    }
  }
  for (const std::string& each : droppedMiddlewares(before, after, balancer))
    problems.insert("middleware " + each +
                    " would be removed, and a router still uses it; keep it");
  std::vector<std::string> messages;
  messages.reserve(problems.size());
  for (const std::string& each : problems) messages.push_back(each + ", or deploy with --force");
  return messages;
}

}  // namespace apps
