#include "workloads/apps/route_changes.h"

#include <algorithm>

#include "ingress/routing/route_rivals.h"
#include "labels/problem.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/port_verdict.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/node/route_checks.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

// Each service stands for its containers. A clone gets only the requests that its original passes.
ingress::AllServed routedServices(const StackSpecs& specs) {
  ingress::AllServed all;
  for (const auto& [name, text] : specs.services) {
    if (!labels::mayAskForRoutes(text) || text.contains(labels::cloneLabel)) continue;
    ingress::Served& served = all[name];
    served.workload = name;
    served.standing = ingress::Served::Standing::ready;
    served.routes = services::servedRoutesOf(services::ServiceSpec(startedSpec(text)));
  }
  return all;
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

std::string firstNew(const std::vector<std::string>& now, const std::vector<std::string>& before) {
  const auto found = std::ranges::find_if(
      now, [&before](const std::string& each) { return !std::ranges::contains(before, each); });
  return found == now.end() ? std::string() : *found;
}

void addDefinitions(const labels::Routes& from, labels::Routes& to) {
  std::ranges::copy(from.services, std::back_inserter(to.services));
  std::ranges::copy(from.middlewares, std::back_inserter(to.middlewares));
}

// Such a router gets its container's name as its host.
bool hasNoRule(const labels::Router& router) {
  const std::string host = router.any.empty() ? "" : ingress::exactHost(router.any.front());
  return !host.empty() && !host.contains('.');
}

// One version of a service's routes, among those of its stack and of the other applications.
class RoutesInContext {
 public:
  RoutesInContext(const std::string& service, const ingress::AllServed& stack,
                  const labels::Routes& foreign, const std::vector<ingress::Entry>& entries)
      : own(stack.at(service).routes), entries_(entries) {
    addDefinitions(own, definitions_);
    for (const auto& each : stack) addDefinitions(each.second.routes, definitions_);
    addDefinitions(foreign, definitions_);
  }

  std::vector<std::string> whyNotServed(const labels::Router& router) const {
    labels::Routes routes = definitions_;
    routes.routers = {router};
    return ingress::whyNotServed(routes, {}, entries_, {});
  }

  std::set<labels::Step::Kind> guardsOf(const labels::Router& router) const {
    std::set<labels::Step::Kind> kinds;
    for (const labels::Step& each : resolveRouter(router, definitions_, {}, entries_).steps) {
      if (labels::guardsAccess(each)) kinds.insert(each.kind);
    }
    return kinds;
  }

  bool lacksRule() const {
    return own.routers.empty() || std::ranges::any_of(own.routers, hasNoRule);
  }

  // Returns whether a router without a rule names such a guard, or no router uses its definition.
  bool hasIdleGuard(labels::Step::Kind kind) const {
    bool isUsed = false;
    for (const labels::Router& each : own.routers) {
      if (!guardsOf(each).contains(kind)) continue;
      if (hasNoRule(each)) return true;
      isUsed = true;
    }
    return !isUsed && std::ranges::any_of(own.middlewares, [kind](const labels::Middleware& each) {
      return std::ranges::contains(each.steps, kind, &labels::Step::kind);
    });
  }

  // Returns the router with these requests, or else with this name, or nullptr.
  const labels::Router* successorOf(const labels::Router& router) const {
    const labels::Router* best = nullptr;
    int bestScore = 0;
    for (const labels::Router& each : own.routers) {
      const bool isAlike =
          each.any == router.any && each.isTls == router.isTls && each.entries == router.entries;
      const int score = (isAlike ? 2 : 0) + (each.name == router.name ? 1 : 0);
      if (score > bestScore) best = &each;
      bestScore = std::max(bestScore, score);
    }
    return best;
  }

  const labels::Routes& own;

 private:
  labels::Routes definitions_;
  const std::vector<ingress::Entry>& entries_;
};

// Returns what the change does to a router by mistake, or an empty string. A label that cannot be
// read leaves a warning. A guard that is removed on purpose leaves no unused definition either.
std::string whatRouterLoses(const labels::Router& router, const RoutesInContext& before,
                            const RoutesInContext& after) {
  if (!before.whyNotServed(router).empty()) return {};
  const labels::Router* successor = after.successorOf(router);
  const std::string warning = firstNew(after.own.warnings, before.own.warnings);
  const std::string lost = "route " + router.name + ": ";
  if ((!successor || successor->any != router.any) && !warning.empty() && after.lacksRule())
    return lost + warning;
  if (!successor) return {};
  if (const std::vector<std::string> why = after.whyNotServed(*successor); !why.empty())
    return lost + why.front();
  // Our own labels cannot be misspelled, and each of their routes has its own middleware.
  const bool hasOurGuard = std::ranges::contains(router.middlewares, router.name);
  const bool isBlamed = !warning.empty() && !warning.contains(".tls");
  const std::set<labels::Step::Kind> kept = after.guardsOf(*successor);
  const auto isLostByMistake = [&](labels::Step::Kind each) {
    return !kept.contains(each) && (isBlamed || (!hasOurGuard && after.hasIdleGuard(each)));
  };
  if (std::ranges::none_of(before.guardsOf(router), isLostByMistake)) return {};
  return "the access control of " + lost +
         (isBlamed ? warning : "the router no longer names its middleware");
}

// Returns the service of `after` with this name, or else with one of these routers, or "".
std::string replacementOf(const std::string& service, const labels::Routes& routes,
                          const ingress::AllServed& after) {
  if (after.contains(service)) return service;
  const auto isAlike = [](const labels::Router& one, const labels::Router& other) {
    return one.name == other.name || one.any == other.any;
  };
  for (const auto& [name, served] : after) {
    if (std::ranges::find_first_of(routes.routers, served.routes.routers, isAlike) !=
        routes.routers.end())
      return name;
  }
  return {};
}

// Returns why the routers of other applications could not be served beside these services.
std::vector<std::string> whyOthersFail(const ingress::AllServed& stack, labels::Routes foreign,
                                       const std::vector<ingress::Entry>& entries) {
  for (const auto& each : stack) addDefinitions(each.second.routes, foreign);
  return whyNotServed(foreign, {}, entries, {});
}

// Traefik joins the containers of all services of one name, whichever routers lead to them.
std::set<std::string> servicesSharedWith(const ingress::AllServed& stack,
                                         const labels::Routes& foreign) {
  std::set<std::string> names;
  for (const auto& each : stack) {
    const labels::Routes& own = each.second.routes;
    for (const labels::Router& router : own.routers) {
      const auto isDefinedIn = [&router](const labels::Routes& routes) {
        return std::ranges::contains(routes.services, router.service, &labels::RoutedService::name);
      };
      // The service of a router whose name is taken gets a name of its own.
      const auto isRenamed = [&](const labels::Router& other) {
        return other.service == router.service &&
               std::ranges::contains(foreign.routers, other.name, &labels::Router::name);
      };
      if (isDefinedIn(own) && isDefinedIn(foreign) && std::ranges::none_of(own.routers, isRenamed))
        names.insert(router.service);
    }
  }
  return names;
}

// Returns the routes that would fail once the load balancer has the ports of the stack's own proxy.
std::set<std::string> problemsWithoutProxy(const StackSpecs& live, const StackSpecs& wanted,
                                           const ingress::Balancer& balancer) {
  const std::set<uint16_t> before = publishedPorts(live), after = publishedPorts(wanted);
  const auto isReleased = [&](const ingress::Entry& each) {
    return each.takesHttp() && before.contains(each.port) && !after.contains(each.port);
  };
  if (!balancer.hasEntries() || std::ranges::none_of(balancer.entries(), isReleased)) return {};
  labels::Routes all =
      balancer.runningRoutesOf([&](auto& name) { return !live.services.contains(name); });
  for (const auto& each : routedServices(wanted)) {
    addDefinitions(each.second.routes, all);
    std::ranges::copy(each.second.routes.routers, std::back_inserter(all.routers));
  }
  const std::string context = "without the stack's proxy, ";
  std::set<std::string> problems;
  for (const std::string& each : whyNotServed(all, {}, balancer.entries(), after))
    problems.insert(context + each + "; correct that first");
  if (const std::string why = balancer.whyForeignRoutesAreClosed();
      !why.empty() && !all.routers.empty())
    problems.insert(context + "its routes would respond with 503, because " + why);
  return problems;
}

std::vector<std::string> withWayOut(const std::set<std::string>& problems) {
  std::vector<std::string> messages;
  messages.reserve(problems.size());
  for (const std::string& each : problems) messages.push_back(each + ", or deploy with --force");
  return messages;
}

}  // namespace

std::string routeLostBySuccessor(const std::string& container, const docker::CreateRequest& spec,
                                 const std::vector<std::string>& replicas,
                                 const ingress::Balancer& balancer) {
  const auto known = balancer.containers().find(container);
  if (known == balancer.containers().end()) return {};
  const ingress::Served& old = known->second;
  ingress::AllServed before, after;
  before[old.name].routes = old.routes;
  try {
    after[old.name].routes = labels::routesOf(labels::routeSource(spec, old.name));
  } catch (const labels::Problem& problem) {
    after[old.name].routes.warnings.push_back(problem.message());
  }
  std::set<std::string> replaced{old.workload};
  for (const std::string& each : replicas) {
    if (balancer.containers().contains(each))
      replaced.insert(balancer.containers().at(each).workload);
  }
  const labels::Routes foreign =
      balancer.runningRoutesOf([&replaced](const auto& name) { return !replaced.contains(name); });
  const RoutesInContext earlier(old.name, before, foreign, balancer.entries());
  const RoutesInContext later(old.name, after, foreign, balancer.entries());
  // That program may or may not be the proxy of these routes, which other nodes may serve.
  const std::string hint = balancer.lacksEntryPort()
                               ? " (if a proxy on the host serves these labels, make the setting "
                                 "lb_entrypoints empty)"
                               : "";
  for (const labels::Router& router : earlier.own.routers) {
    const std::string loss = whatRouterLoses(router, earlier, later);
    // The state of a route can change while its containers are replaced.
    if (!loss.empty() && (balancer.keepsEntries({}) || balancer.isServing(router.name)))
      return loss + hint;
  }
  const std::string broken = firstNew(whyOthersFail(after, foreign, balancer.entries()),
                                      whyOthersFail(before, foreign, balancer.entries()));
  if (broken.empty() || !balancer.keepsEntries({})) return {};
  return "a definition that another container uses: " + broken + hint +
         "; correct the label, or keep the old definition until no container uses it";
}

std::vector<std::string> routesLostInChange(const StackSpecs& live, const StackSpecs& wanted,
                                            const ingress::Balancer& balancer) {
  const ingress::AllServed before = routedServices(live), after = routedServices(wanted);
  std::set<std::string> problems = problemsWithoutProxy(live, wanted, balancer);
  labels::Routes foreign;
  if (!before.empty() || !after.empty())
    foreign = balancer.runningRoutesOf([&](auto& name) { return !live.services.contains(name); });
  // Traefik's labels only draw warnings, unless this load balancer serves their route right now.
  for (const auto& each : before) {
    const std::string replacement = replacementOf(each.first, each.second.routes, after);
    if (replacement.empty()) continue;
    const RoutesInContext earlier(each.first, before, foreign, balancer.entries());
    const RoutesInContext later(replacement, after, foreign, balancer.entries());
    for (const labels::Router& router : earlier.own.routers) {
      const std::string loss = whatRouterLoses(router, earlier, later);
      if (!loss.empty() && balancer.isServing(router.name))
        problems.insert(("service " + replacement).append(" would lose ").append(loss) +
                        "; correct the label");
    }
  }
  if (!balancer.keepsEntries(publishedPorts(wanted))) return withWayOut(problems);
  std::set<std::string> rivals = rivalsWithin(after, balancer.entries());
  for (const std::string& each : rivalsWithin(before, balancer.entries())) rivals.erase(each);
  problems.merge(rivals);
  std::set<std::string> servers;
  for (const auto& each : wanted.services) {
    const JsonEdit spec(each.second);
    servers.insert(each.first.substr(base::text(spec["Labels"], stackLabel).size() + 1));
  }
  const auto isOwn = [&live](const std::string& name) { return live.services.contains(name); };
  for (const auto& [name, served] : after) {
    const std::string why = balancer.whyGuardIsAmbiguous(served.routes, isOwn, servers);
    if (!why.empty() &&
        (!before.contains(name) ||
         why != balancer.whyGuardIsAmbiguous(before.at(name).routes, isOwn, servers)))
      problems.insert(why);
  }
  const std::set<std::string> wereShared = servicesSharedWith(before, foreign);
  for (const std::string& each : servicesSharedWith(after, foreign)) {
    if (!wereShared.contains(each))
      problems.insert("another application has a Traefik service " + each +
                      " too, and both would share their requests; rename it");
  }
  const std::string broken = before.empty()
                                 ? std::string()
                                 : firstNew(whyOthersFail(after, foreign, balancer.entries()),
                                            whyOthersFail(before, foreign, balancer.entries()));
  if (!broken.empty())
    problems.insert("another application uses a definition of this stack, and with this change " +
                    broken + "; correct the label");
  return withWayOut(problems);
}

}  // namespace apps
