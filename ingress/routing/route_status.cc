#include "ingress/routing/route_status.h"

#include <re2/re2.h>

#include <algorithm>

namespace ingress {
namespace {

using RouteState = RouteStatus::State;
using ServerState = ServerStatus::State;
using Definers = std::vector<const Served*>;  // the containers whose labels define a router

const Served* containerOf(const Server& server, const AllServed& all) {
  const auto found = all.find(server.container);
  return found == all.end() ? nullptr : &found->second;
}

std::string nodeIsDown(const Served& container) {
  return "container " + container.name + " is on node " + container.node + ", which is down";
}

std::string whyRefused(const Server& server, const Served* container) {
  if (!container) return "server " + server.container + " refuses connections";
  std::string port = "the route's port";
  for (const auto& [inner, outer] : container->reach) {
    if (outer == server.port) port = "port " + std::to_string(inner);
  }
  return "nothing accepts connections on " + port + " of container " + container->name +
         "; set the route's port label to the port that the application listens on, and let it "
         "listen on all addresses";
}

std::string whySilent(const Server& server, const Served* container) {
  if (!container) return "server " + server.container + " does not respond";
  return "container " + container->name + " on node " + container->node +
         " does not respond; run \"docker drover doctor\" to check that node's engine and network";
}

// HAProxy runs its first check up to an interval later, which is after the deploy has ended.
ProbeTarget probeTargetOf(const Route& route, const Server& server) {
  ProbeTarget target{server.container, server.address, server.port};
  const labels::ServerCheck& check = route.service.check;
  constexpr std::chrono::seconds longestTimeout(10);  // other probes wait meanwhile
  if (check.path.empty() || route.service.scheme != "http" || route.service.proxyProtocol ||
      check.timeout > longestTimeout)
    return target;
  target.request = check.method + " " + check.path + " HTTP/1.0\r\n";
  for (const auto& [name, value] : check.headers)
    target.request.append(name).append(": ").append(value).append("\r\n");
  target.request += "\r\n";
  target.status = check.status;
  target.timeout = check.timeout;
  return target;
}

ServerStatus serverStatus(const Route& route, const Server& server, const AllServed& all,
                          const RouteObservations& seen) {
  if (server.isStopping) return {ServerState::stopping};
  if (server.weight == 0) return {ServerState::standby};
  const Served* container = containerOf(server, all);
  const auto probe = seen.probes.find(probeTargetOf(route, server));
  const bool isProbed = probe != seen.probes.end();
  const bool failsCheck = isProbed && probe->second == ProbeResult::failsCheck;
  // Containers keep serving while only the droverd of their node is down.
  if (!isProbed || (probe->second != ProbeResult::accepted && !failsCheck)) {
    if (container && container->standing == Served::Standing::doubtful)
      return {ServerState::unreachable, nodeIsDown(*container)};
    if (!isProbed) return {route.router.isUdp ? ServerState::serving : ServerState::starting};
    const bool isRefused = probe->second == ProbeResult::refused;
    return {ServerState::unreachable, (isRefused ? whyRefused : whySilent)(server, container)};
  }
  const auto check = seen.failedChecks.find({route.id, server.container});
  const bool isDown = check != seen.failedChecks.end();
  if (!isDown && !failsCheck) return {ServerState::serving};
  return {ServerState::unreachable,
          (container ? "container " + container->name : server.container) +
              " fails the health check " + route.service.check.path +
              (isDown ? ": " + check->second : "")};
}

// A container that restarts after a crash is still meant to run.
bool isMeantToRun(const Served& container) {
  return container.standing != Served::Standing::stopping &&
         (container.standing != Served::Standing::out || container.state == "running" ||
          container.state == "restarting");
}

std::string whyNoServers(const Route& route, const Definers& definers) {
  const labels::RoutedService& service = route.service;
  const auto running =
      std::ranges::find_if(definers, [](const Served* each) { return isMeantToRun(*each); });
  if (running == definers.end()) return "none of its containers is running";
  const Served& container = **running;
  const std::string name = "container " + container.name;
  if (container.standing == Served::Standing::doubtful) return nodeIsDown(container);
  if (container.state == "restarting") return name + " is restarting; read its logs";
  if (container.standing == Served::Standing::out)
    return name + (container.health == "starting" ? " is not healthy yet" : " is unhealthy");
  if (!service.host.empty() || !container.external.empty())
    return "its external server has no usable address; check the host name";
  if (service.locality == labels::Locality::onlyLocal)
    return "it uses only containers of the node that is asked, and this node has none";
  if (!service.isOwn()) return "no container of its target is running and healthy";
  return name + " has no IPv4 address on a bridge or overlay network";
}

// Two paths stand for all of them.
bool redirectsEveryUrl(const labels::Step& step, const Route& route) {
  if (step.kind != labels::Step::Kind::redirectRegex) return false;
  const RE2 expression(step.words.front(), RE2::Quiet);
  std::string rewrite = step.words[1];
  static const RE2 group(R"(\$\{?(\d)\}?)");
  RE2::GlobalReplace(&rewrite, group, R"(\\\1)");
  const auto isRedirected = [&](const std::string& url) {
    std::string next = url;
    return RE2::Replace(&next, expression, rewrite) && next != url;
  };
  for (const Entry& entry : route.entries) {
    for (const labels::Condition& condition : route.router.any) {
      const std::string host = exactHost(condition);
      const auto path =
          std::ranges::find(condition, labels::Matcher::Kind::pathPrefix, &labels::Matcher::kind);
      std::string root = entry.kind == Entry::Kind::tls ? "https://" : "http://";
      root.append(host.empty() ? "any.example" : host)
          .append(path == condition.end() ? "" : path->value);
      if (!root.ends_with('/')) root += '/';
      if (!isRedirected(root) || !isRedirected(root + "any/path")) return false;
    }
  }
  return true;
}

// Such a route responds without a server. Expressions are slow to compile, so they are tried only
// for a route that has none.
bool onlyRedirects(const Route& route, bool hasServer) {
  auto isToHttps = [](const labels::Step& each) {
    return each.kind == labels::Step::Kind::redirectScheme && each.words.front() == "https";
  };
  auto isPlain = [](const Entry& each) { return each.kind == Entry::Kind::http; };
  auto isForEveryUrl = [&route](const labels::Step& each) {
    return redirectsEveryUrl(each, route);
  };
  return (!hasServer && std::ranges::any_of(route.steps, isForEveryUrl)) ||
         (std::ranges::any_of(route.steps, isToHttps) &&
          std::ranges::all_of(route.entries, isPlain));
}

// Keeps the worst state, and the first reason for it.
void worsen(RouteStatus& status, RouteState state, std::string reason) {
  if (state <= status.state) return;
  status.state = state;
  status.reason = std::move(reason);
}

void applyEntries(RouteStatus& status, const Route& route, const RouteObservations& seen) {
  if (route.router.isUdp) return;
  auto isTaken = [&](const Entry& each) { return seen.takenPorts.contains(each.port); };
  const auto taken = std::ranges::find_if(route.entries, isTaken);
  status.hasOwnPorts = !route.entries.empty() && taken == route.entries.end();
  if (taken != route.entries.end())
    worsen(status,
           std::ranges::all_of(route.entries, isTaken) ? RouteState::unavailable
                                                       : RouteState::degraded,
           "another program listens on port " + std::to_string(taken->port) +
               "; stop that program, or change the setting lb_entrypoints");
  status.isOutdated = status.hasOwnPorts && !seen.fault.empty();
  if (!seen.fault.empty())
    worsen(status, seen.servesEarlierPlan ? RouteState::degraded : RouteState::unavailable,
           "cannot configure HAProxy: " + seen.fault);
}

void applyServers(RouteStatus& status, const Route& route, const Definers& definers) {
  auto first = [&](ServerState state) {
    const auto found = std::ranges::find(status.servers, state, &ServerStatus::state);
    return found == status.servers.end() ? nullptr : &*found;
  };
  const bool serves = first(ServerState::serving) != nullptr;
  if (const ServerStatus* failing = first(ServerState::unreachable))
    worsen(status, serves ? RouteState::degraded : RouteState::unavailable, failing->reason);
  if (serves) return;
  if (first(ServerState::starting))
    worsen(status, RouteState::unavailable, "its backends have not been checked yet");
  if (first(ServerState::standby))
    worsen(status, RouteState::unavailable,
           "its backends have the weight 0; set one with \"docker drover lb weight\"");
  worsen(status, RouteState::unavailable, whyNoServers(route, definers));
}

RouteStatus routeStatus(const Route& route, const Definers& definers, const AllServed& all,
                        const RouteObservations& seen) {
  RouteStatus status{route.router.name};
  status.route = &route;
  for (const Server& each : route.servers)
    status.servers.push_back(serverStatus(route, each, all, seen));
  const bool isElsewhere =
      route.service.locality == labels::Locality::onlyLocal && route.servers.empty();
  // A route with our labels may only be there to guard one that the other proxy still serves.
  const bool isForOtherProxy =
      route.hasOtherProxy && (!route.router.hasOwnLabels || !route.guardedRouters.empty());
  status.isWanted =
      !isForOtherProxy && !isElsewhere && !route.isOverridden &&
      std::ranges::any_of(definers, [](const Served* each) { return isMeantToRun(*each); });
  if (!route.problem.empty()) worsen(status, RouteState::unavailable, route.problem);
  if (const auto rejected = seen.rejected.find(route.id); rejected != seen.rejected.end()) {
    status.isRejected = true;
    worsen(status, RouteState::unavailable, rejected->second);
  }
  if (!route.shadowedBy.empty())
    worsen(status, RouteState::unavailable, route.shadowedBy + " and receives its requests");
  if (!seen.missingLabel.empty())
    worsen(status, RouteState::unavailable,
           "no running node has the label " + seen.missingLabel +
               ", which the setting balance_nodes asks for");
  applyEntries(status, route, seen);
  status.needsServers = !onlyRedirects(
      route, std::ranges::contains(status.servers, ServerState::serving, &ServerStatus::state));
  if (status.needsServers) applyServers(status, route, definers);
  return status;
}

// A route responds with 503 while the server that authenticates its requests does not respond.
void applyGuards(std::vector<RouteStatus>& statuses) {
  std::map<std::string_view, std::string> failing;
  for (const RouteStatus& each : statuses) {
    if (each.route->isGuard && each.state == RouteState::unavailable)
      failing[each.route->id] = "forward authentication fails: " + each.reason;
  }
  for (RouteStatus& status : statuses) {
    for (const labels::Step& step : status.route->steps) {
      if (step.kind == labels::Step::Kind::forwardAuth && failing.contains(step.words.back()))
        worsen(status, RouteState::unavailable, failing.at(step.words.back()));
    }
  }
}

void addInvalid(const AllServed& all, std::vector<RouteStatus>& statuses) {
  std::map<std::string, RouteStatus> byName;
  for (const auto& [id, container] : all) {
    if (container.invalid.empty()) continue;
    const RouteStatus invalid{container.workload, RouteState::invalid, container.invalid, false};
    RouteStatus& status = byName.try_emplace(invalid.name, invalid).first->second;
    status.isWanted = status.isWanted || isMeantToRun(container);
  }
  for (auto& [name, status] : byName) statuses.push_back(std::move(status));
}

}  // namespace

const char* stateName(ServerStatus::State state) {
  constexpr const char* names[] = {"serving", "standby", "stopping", "starting", "unreachable"};
  return names[static_cast<size_t>(state)];
}

const char* stateName(RouteStatus::State state) {
  constexpr const char* names[] = {"active", "degraded", "unavailable", "invalid"};
  return names[static_cast<size_t>(state)];
}

std::set<ProbeTarget> probeTargets(const BalancePlan& plan) {
  std::set<ProbeTarget> targets;
  for (const Route& route : plan.routes) {
    for (const Server& each : route.servers) {
      if (!each.isStopping) targets.insert(probeTargetOf(route, each));
    }
  }
  return targets;
}

std::vector<RouteStatus> routeStatuses(const BalancePlan& plan, const AllServed& all,
                                       const RouteObservations& seen) {
  std::map<std::string_view, Definers> definers;
  std::map<std::string_view, std::vector<std::string_view>> ids;
  for (const auto& [id, container] : all) {
    for (const labels::Router& each : container.routes.routers) {
      definers[each.name].push_back(&container);
      if (container.share > 0) ids[each.name].push_back(id);
    }
  }
  std::vector<RouteStatus> statuses;
  for (const std::vector<Route>* routes : {&plan.routes, &plan.udpRoutes}) {
    for (const Route& each : *routes) {
      const std::string& name = each.partOf.empty() ? each.router.name : each.partOf;
      statuses.push_back(routeStatus(each, definers[name], all, seen));
      statuses.back().definers = ids[name];
    }
  }
  applyGuards(statuses);
  addInvalid(all, statuses);
  return statuses;
}

}  // namespace ingress
