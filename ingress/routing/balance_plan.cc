#include "ingress/routing/balance_plan.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "ingress/routing/conditions.h"
#include "ingress/routing/forward_auth.h"
#include "ingress/routing/own_guards.h"
#include "ingress/routing/protected_routes.h"
#include "ingress/routing/route_access.h"
#include "ingress/routing/route_definitions.h"
#include "ingress/routing/route_entries.h"
#include "ingress/routing/route_rivals.h"
#include "ingress/routing/route_servers.h"
#include "ingress/routing/router_order.h"

namespace ingress {
namespace {

using labels::Matcher;
using labels::Router;
using labels::Step;

constexpr int maxChain = 8;  // middlewares within each other

bool hasExited(const Served& served) {
  return served.standing == Served::Standing::out && served.state == "exited";
}

// The order of steps is that of the names.
void addSteps(const std::vector<std::string>& names,
              const Definitions<labels::Middleware>& middlewares, int depth, Route& route) {
  for (const std::string& name : names) {
    const labels::Middleware* found = middlewares.find(name);
    if (!found || depth > maxChain) {
      route.problem = found ? "its middlewares refer to each other in a cycle"
                            : "there is no middleware " + name;
      if (name.ends_with("@file")) route.problem += "; define it with labels";
      if (name.ends_with(ambiguousSuffix))
        route.problem = "a member and an admin both define middleware " +
                        name.substr(0, name.rfind('@')) + "; rename one";
      if (!found && middlewares.find(name + memberSuffix))
        route.problem = whyNoMemberMiddleware(name);
      route.hasMistake = name.find('@') == std::string::npos;
      return;
    }
    for (const Step& each : found->steps) {
      if (each.kind == Step::Kind::refuse) {
        route.problem = each.words.front();
        route.hasMistake = each.words.size() > 1;
      }
      // A client cannot send two passwords.
      if (each.kind == Step::Kind::basicAuth && labels::isOwnGuard(name))
        std::erase_if(route.steps, [&each](const Step& step) { return step.kind == each.kind; });
      route.steps.push_back(each);
      if (each.kind == Step::Kind::forwardAuth) route.steps.back().words.push_back(name);
    }
    addSteps(found->chained, middlewares, depth + 1, route);
  }
}

// Returns the steps that a container asks for in its own definition of the route's router.
Route ownDefinition(const Container& backend, const Definitions<labels::Middleware>& middlewares,
                    const Route& route) {
  const labels::Routes& own = backend.second.routes;
  const auto router = std::ranges::find(own.routers, route.router.name, &Router::name);
  Route asked;
  if (router->service != route.router.service) return asked;
  std::vector<std::string> conflicts;
  Definitions<labels::Middleware> ownFirst("middleware", conflicts, &middlewares);
  for (const labels::Middleware& each : own.middlewares) ownFirst.add(each, backend);
  addSteps(router->middlewares, ownFirst, 0, asked);
  return asked;
}

// A container is a backend of the route even if its own definition is ignored, so the route also
// gets the guards that this definition adds. A changed guard is no addition: no client could pass
// both versions. A container whose middleware is unavailable is removed from `members`.
void protectBackends(const std::vector<const Container*>& backends,
                     const Definitions<labels::Middleware>& middlewares, Route& route,
                     std::vector<Member>& members) {
  for (const Container* backend : backends) {
    const Route asked = ownDefinition(*backend, middlewares, route);
    if (!asked.problem.empty() && route.problem.empty()) {
      std::erase_if(members,
                    [&](const Member& each) { return each.container == &backend->second; });
      continue;
    }
    const std::vector<Step> before = route.steps;
    for (const Step& each : asked.steps) {
      const auto had = std::ranges::count(before, each.kind, &Step::kind);
      const bool isFurtherList = each.kind == Step::Kind::allowFrom &&
                                 std::ranges::count(before, each) == 0 &&
                                 had < std::ranges::count(asked.steps, each.kind, &Step::kind);
      if (labels::guardsAccess(each) && (had == 0 || isFurtherList)) route.steps.push_back(each);
    }
  }
}

// Returns whether the router's requests would bypass its password or its list of addresses through
// a route for the whole host, and no running container has taken its paths over.
bool guardsPath(const Router& router, const Definitions<Router>& routers,
                const Definitions<labels::Middleware>& middlewares) {
  // An exited task is the history of a service, whose present tasks may no longer have the route.
  if (const Served& definer = routers.definer(router.name); definer.workload != definer.name)
    return false;
  Route route;
  addSteps(router.middlewares, middlewares, 0, route);
  const auto isTakenOver = [&](const auto& each) {
    return !hasExited(each.second.second->second) && sharesRequests(router, *each.second.first);
  };
  return std::ranges::any_of(route.steps, labels::guardsAccess) &&
         std::ranges::none_of(router.any, [](auto& each) { return pathOf(each).empty(); }) &&
         std::ranges::none_of(routers.all(), isTakenOver);
}

// In the order in which they are asked. Those of stopped containers get only what no other wants.
std::vector<const Router*> byPriority(const Definitions<Router>& routers,
                                      const Definitions<labels::Middleware>& middlewares) {
  std::vector<const Router*> all;
  for (const auto& [name, definition] : routers.all()) all.push_back(definition.first);
  sortByPriority(all);
  std::stable_partition(all.begin(), all.end(), [&](const Router* each) {
    return !hasExited(routers.definer(each->name)) || guardsPath(*each, routers, middlewares);
  });
  return all;
}

// A weighted service speaks to its servers as its parts do, which have to be alike in that.
void takeService(const Services& services, Route& route) {
  const labels::RoutedService* service = services.find(route.router.service);
  if (!service) {
    route.problem = "there is no service " + route.router.service;
    route.hasMistake = route.router.service.find('@') == std::string::npos;
    return;
  }
  route.service = *service;
  const labels::RoutedService* first = nullptr;
  for (const auto& [name, weight] : service->weighted) {
    const labels::RoutedService* part = services.find(name);
    if (!part) continue;  // the others get its share
    if (!first) first = part;
    if (!part->weighted.empty() || part->scheme != first->scheme)
      route.problem = "the members of weighted service " + service->name +
                      " must use the same scheme and must not be weighted themselves";
  }
  if (!first) return;
  route.service.scheme = first->scheme;
  route.service.host = first->host;
  route.service.check = first->check;
  route.service.proxyProtocol = first->proxyProtocol;
}

// Returns the members of the route's service that its labels may send requests to.
std::vector<Member> allowedBackends(const Served& definer, const Services& services,
                                    const Members& members, Route& route,
                                    std::vector<std::string>& warnings) {
  const labels::RoutedService* service = services.find(route.router.service);
  if (!service) return {};
  std::vector<Member> backends = members.of(*service);
  std::string why = removeForbidden(definer, services.definer(service->name), backends);
  if (const auto refusal = members.refusals().find(service->name);
      why.empty() && refusal != members.refusals().end())
    why = refusal->second;
  if (why.empty()) return backends;
  if (backends.empty()) {
    route.problem = std::move(why);
    route.hasMistake = true;
  } else {
    warnings.push_back("router " + route.router.name + ": " + why);
  }
  return backends;
}

}  // namespace

std::set<uint16_t> BalancePlan::ports() const {
  std::set<uint16_t> ports;
  for (const Entry& each : opened) ports.insert(each.port);
  for (const Route& route : routes) {
    for (const Entry& each : route.entries) ports.insert(each.port);
  }
  return ports;
}

std::vector<const AllServed::value_type*> definingContainers(const AllServed& all) {
  using enum Served::Standing;
  const auto rankOf = [](const Served& each) {
    return each.standing == out ? 2 : each.standing == doubtful ? 1 : 0;
  };
  std::unordered_map<std::string_view, int> bestRank;  // by workload, without exited containers
  std::unordered_map<std::string_view, int64_t> newestExited;
  for (const auto& [id, served] : all) {
    if (hasExited(served)) {
      newestExited[served.workload] = std::max(newestExited[served.workload], served.created);
      continue;
    }
    int& best = bestRank.try_emplace(served.workload, rankOf(served)).first->second;
    best = std::min(best, rankOf(served));
  }
  // Those of one age stay in the order of their ids.
  std::vector<std::tuple<int, int64_t, size_t, const Container*>> ranked;
  for (const Container& each : all) {
    const Served& served = each.second;
    const bool isFormer = hasExited(served) || served.standing == doubtful;
    const auto best = isFormer ? bestRank.find(served.workload) : bestRank.end();
    const bool isReplaced = best != bestRank.end() && (hasExited(served) || best->second == 0);
    const bool isOlder = hasExited(served) && served.created < newestExited[served.workload];
    if (served.share > 0 && !isReplaced && !isOlder)
      ranked.emplace_back(rankOf(served), served.created, ranked.size(), &each);
  }
  std::ranges::sort(ranked);
  std::vector<const Container*> sorted;
  sorted.reserve(ranked.size());
  for (const auto& each : ranked) sorted.push_back(std::get<const Container*>(each));
  return sorted;
}

bool redirectsToHttps(const Route& route, const Entry& entry) {
  return entry.kind == Entry::Kind::http &&
         std::ranges::any_of(route.steps, [](const labels::Step& each) {
           return each.kind == labels::Step::Kind::redirectScheme && each.words.front() == "https";
         });
}

std::string exactHost(const labels::Condition& condition) {
  for (const Matcher& each : condition) {
    bool isName = each.kind == Matcher::Kind::host || each.kind == Matcher::Kind::serverName;
    bool isOne = isName && !each.isRegex && !each.isNot;
    if (isOne) return each.value;
  }
  return {};
}

Route resolveRouter(const Router& router, const labels::Routes& own, const AllServed& all,
                    const std::vector<Entry>& entries) {
  std::vector<std::string> conflicts;
  Definitions<labels::Middleware> middlewares("middleware", conflicts);
  const Container unnamed;
  for (const labels::Middleware& each : own.middlewares) middlewares.add(each, unnamed);
  for (const Container& container : all) {
    for (const auto& each : container.second.routes.middlewares) middlewares.add(each, container);
  }
  Route route;
  route.router = router;
  addSteps(router.middlewares, middlewares, 0, route);
  std::vector<Entry> known = entries;
  chooseEntries(entries, known, route);
  return route;
}

std::vector<std::string> whyNotServed(const labels::Routes& routes, const AllServed& all,
                                      const std::vector<Entry>& entries,
                                      const std::set<uint16_t>& published) {
  if (routes.routers.empty()) return {};
  std::vector<std::string> conflicts, warnings;
  Services services("service", conflicts);
  Definitions<labels::Middleware> middlewares("middleware", conflicts);
  auto define = [&](const Container& container) {
    for (const auto& each : container.second.routes.services) services.add(each, container);
    for (const auto& each : container.second.routes.middlewares) middlewares.add(each, container);
  };
  Container own;
  own.second.routes = routes;
  define(own);
  for (const Container& each : all) define(each);
  for (const Router& router : routes.routers) {
    Route route;
    route.router = router;
    std::vector<Entry> known = entries;
    chooseEntries(entries, known, route);
    dropPublishedEntries(published, route);
    // The user's own proxy has the ports, and serves what drover cannot.
    if (route.hasOtherProxy) continue;
    takeService(services, route);
    addSteps(router.middlewares, middlewares, 0, route);
    if (!route.problem.empty())
      warnings.push_back("drover's load balancer does not serve router " + router.name + ": " +
                         route.problem);
    for (const std::string& name : router.entries) {
      if (route.problem.empty() && !entryNamed(known, name))
        warnings.push_back("router " + router.name + " is not served on " + name +
                           ": no such entrypoint (setting lb_entrypoints)");
    }
  }
  return warnings;
}

BalancePlan balancePlan(const AllServed& all, const std::vector<Entry>& entries,
                        const std::set<uint16_t>& published,
                        const std::function<bool(const std::string& host)>& hasCertificate,
                        const HostAddresses& addresses) {
  BalancePlan plan;
  Definitions<Router> routers("router", plan.conflicts);
  Services services("service", plan.conflicts);
  Definitions<labels::Middleware> middlewares("middleware", plan.conflicts);
  std::unordered_map<std::string_view, std::vector<const Container*>> guarded;  // by router
  const std::vector<const Container*> defining = definingContainers(all);
  for (const Container* container : defining) {
    for (const Router& each : container->second.routes.routers) {
      if (!each.middlewares.empty() && container->second.standing != Served::Standing::out &&
          routers.find(each.name))
        guarded[each.name].push_back(container);
    }
    for (const std::string& each : container->second.routes.warnings)
      plan.warnings.push_back("container " + container->second.name + ": " + each);
    for (const Router& each : container->second.routes.routers) routers.add(each, *container);
    for (const labels::RoutedService& each : container->second.routes.services)
      services.add(each, *container);
    for (const labels::Middleware& each : container->second.routes.middlewares)
      middlewares.add(each, *container);
  }
  const Members members(all, addresses);
  plan.externalHosts = members.externalHosts();
  plan.routes.reserve(routers.all().size());
  std::vector<Entry> known = entries;
  std::map<std::string, Route> candidates;  // by the name of the middleware
  std::map<std::string, Route> guards;      // those of them that a route uses
  const std::vector<const Router*> ordered = byPriority(routers, middlewares);
  // The first route that names a port decides its protocol, and members come last in that.
  for (const Router* router : ordered) {
    if (router->entries.empty() || routers.definer(router->name).isMembers) continue;
    for (const std::string& name : router->entries) entryNamed(known, name);
  }
  for (const Router* router : ordered) {
    Route route;
    route.router = *router;
    route.id = idOf(route.router.name);
    takeService(services, route);
    addSteps(route.router.middlewares, middlewares, 0, route);
    const Served& definer = routers.definer(router->name);
    std::vector<Member> backends =
        allowedBackends(definer, services, members, route, plan.warnings);
    checkProtectedRoute(definer, backends, services, middlewares, route, plan);
    if (const auto others = guarded.find(router->name);
        others != guarded.end() && !plan.conflicts.empty())
      protectBackends(others->second, middlewares, route, backends);
    chooseEntries(entries, known, route);
    bool leadsToTls =
        route.router.prefersTls &&
        std::any_of(route.router.any.begin(), route.router.any.end(), [&](const auto& each) {
          std::string host = exactHost(each);
          return !route.router.certificate.empty() || (!host.empty() && hasCertificate(host));
        });
    if (leadsToTls)
      route.steps.insert(route.steps.begin(),
                         {Step::Kind::redirectScheme, {"https", "", "permanent"}});
    for (Step& step : route.steps) {
      if (step.kind != Step::Kind::forwardAuth) continue;
      const Served& author = middlewares.definer(step.words.back());
      const auto guardFor = [&](bool isProtected) -> const Route& {
        Step named = step;
        if (isProtected) named.words.back() += "@protected";
        const auto [guard, isNew] = candidates.try_emplace(named.words.back());
        if (isNew)
          guard->second =
              guardOf(named, author, isProtected, all, ordered, routers, services, members);
        return guard->second;
      };
      // A protected route needs its own guard only if it may ask fewer servers.
      const Route &open = guardFor(false), &allowed = guardFor(route.isProtected);
      const Route& guard =
          allowed.servers == open.servers && allowed.problem == open.problem ? open : allowed;
      guards.try_emplace(guard.router.name, guard);
      if (!guard.problem.empty()) {
        route.problem = guard.problem;
        route.hasMistake = step.words[1].find('.') == std::string::npos;
      }
      step.words.back() = guard.id;
    }
    route.servers = chooseServers(std::move(backends), route.service.locality);
    (route.router.isUdp ? plan.udpRoutes : plan.routes).push_back(std::move(route));
  }
  reserveProtectedEntries(routers, plan.routes);
  reserveProtectedEntries(routers, plan.udpRoutes);
  shareGuards(plan.routes, siblingsOf(defining));
  for (Route& route : plan.routes) {
    if (route.id.empty()) route.id = idOf(route.router.name);
    dropPublishedEntries(published, route);
  }
  markShadowedRoutes(plan);
  plan.hasGuards = !guards.empty();
  for (auto& [name, guard] : guards) plan.routes.push_back(std::move(guard));
  return plan;
}

}  // namespace ingress
