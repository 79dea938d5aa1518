#include "workloads/rollouts/readiness.h"

#include <algorithm>

#include "base/duration.h"
#include "base/offload.h"
#include "base/wall_clock.h"
#include "cluster/catalog/container_spec.h"
#include "docker/container_address.h"
#include "docker/status_text.h"
#include "ingress/ports/exposure.h"
#include "ingress/ports/host_ports.h"
#include "ingress/ports/published_ports.h"
#include "ingress/routing/backend_probe.h"
#include "labels/decode.h"
#include "labels/problem.h"
#include "labels/route_move.h"
#include "labels/update_labels.h"
#include "workloads/apps/route_changes.h"

namespace rollouts {
namespace {

constexpr std::chrono::seconds steadyWithoutCheck(5), editDeadline(60);
// Another container of the same `docker compose up` may define a middleware that a route names.
constexpr std::chrono::seconds routesCompleteWithin(30);

// A published or routed TCP port of a container.
struct UsedPort {
  uint16_t number = 0;
  std::string use;  // the host's port, "route NAME", or "route" for every port of the load balancer
  bool isOpen = false;
};
using UsedPorts = std::vector<UsedPort>;

labels::Routes validRoutesOf(const labels::RouteSource& source) {
  try {
    return labels::routesOf(source);
  } catch (const labels::Problem&) {
    return {};  // routeLostBySuccessor() reports it
  }
}

UsedPorts routedTcpPorts(const ingress::Exposure& exposure) {
  const labels::Routes routes = validRoutesOf(exposure.source);
  std::set<uint16_t> numbers = ingress::portsOf(exposure);
  UsedPorts ports;
  for (const labels::RoutedService& service : routes.services) {
    if (!service.isOwn() || service.port == 0) continue;
    const auto sendsDatagrams = [&service](const labels::Router& each) {
      return each.isUdp && each.service == service.name;
    };
    if (std::ranges::any_of(routes.routers, sendsDatagrams)) {
      numbers.erase(service.port);
    } else {
      ports.push_back({service.port, "route " + service.name});
    }
  }
  for (const uint16_t each : numbers) ports.push_back({each, "route"});
  return ports;
}

UsedPorts usedPorts(const std::string& id, const std::string& inspection) {
  const std::string spec = catalog::specOf(id, inspection).value_or("{}");
  const std::optional<ingress::Exposure> exposure = ingress::exposureOf(spec);
  UsedPorts ports = exposure ? routedTcpPorts(*exposure) : UsedPorts();
  const docker::CreateRequest request(spec);
  for (const docker::PortBinding& each : request.portBindings()) {
    if (each.port.ends_with("/tcp"))
      ports.push_back(
          {static_cast<uint16_t>(std::strtoul(each.port.c_str(), nullptr, 10)), each.hostPort});
  }
  if (request.publishesAllPorts()) {
    for (const uint16_t each : labels::routeSource(request, "").tcpPorts)
      ports.push_back({each, ""});
  }
  return ports;
}

// Returns none for a container without an address.
base::Task<UsedPorts> probePorts(base::Loop& loop, std::string id, std::string inspection) {
  const std::string address = docker::addressOf(inspection).address;
  if (address.empty()) co_return UsedPorts();
  UsedPorts ports = usedPorts(id, inspection);
  std::set<ingress::ProbeTarget> targets;
  for (const UsedPort& each : ports) targets.insert({id, address, each.number});
  if (targets.empty()) co_return ports;
  auto work = [targets] { return ingress::probeServers(targets); };
  const ingress::ProbeResults results = co_await base::offload(loop, std::move(work));
  for (UsedPort& each : ports) {
    const auto result = results.find({id, address, each.number});
    each.isOpen = result != results.end() && result->second == ingress::ProbeResult::accepted;
  }
  co_return ports;
}

// A published port may be unused, as that of a debugger is. A predecessor that was stopped is
// assumed to have used one, each port that another number replaces, and that of a new route.
// Returns 0 if no port is missing.
uint16_t missingPort(const UsedPorts& own, const UsedPorts& before, bool isStopped) {
  const auto has = [](const UsedPorts& all, const UsedPort& port) {
    return std::ranges::any_of(all, [&port](const UsedPort& each) {
      return each.number == port.number && each.use == port.use;
    });
  };
  for (const UsedPort& port : own) {
    const auto hasServed = [&](const UsedPort& each) {
      const bool isReplaced =
          !each.use.empty() && each.use == port.use && !has(own, each) && !has(before, port);
      return isReplaced ? each.isOpen || isStopped : each.isOpen && each.number == port.number;
    };
    const bool isNewRoute = isStopped && port.use.starts_with("route ") &&
                            !std::ranges::contains(before, port.use, &UsedPort::use);
    if (!port.isOpen && (isNewRoute || std::ranges::any_of(before, hasServed))) return port.number;
  }
  const auto hasOpenPort = [](const UsedPorts& all) {
    return std::ranges::any_of(all, &UsedPort::isOpen);
  };
  return !own.empty() && !hasOpenPort(own) && (isStopped || hasOpenPort(before))
             ? own.front().number
             : 0;
}

// The engine does not bind a joined port, so it does not notice that a program of the host has it.
// Returns an empty string if none has.
base::Task<std::string> portOfHostProgram(catalog::Context& c, std::string container) {
  const ingress::HostListeners listeners = co_await base::offload(c.loop, ingress::hostListeners);
  const catalog::ContainerIndex::Entry* entry = c.index.find(container).entry;
  if (!entry) co_return "";
  ingress::HostPorts foreign = listeners.outside;
  for (const auto& each : c.index.of(c.nodes.self())) {
    for (const catalog::HostPort& port : each.second->second.ports)
      foreign.erase({port.protocol, port.port});
  }
  for (const auto& [port, inner] : ingress::joinedPorts(entry->second)) {
    if (foreign.contains({port.protocol, port.number}))
      co_return std::to_string(port.number) + "/" + port.protocol;
  }
  co_return "";
}

// The engine does not know the verdict on a container that the nodes check.
std::string healthOf(const catalog::ContainerIndex& index, const std::string& id,
                     const rapidjson::Value& state, const labels::Labels& own) {
  if (labels::decode(own).policy.health.kind == labels::HealthCheck::Kind::none) {
    const std::string_view status = base::text(base::child(state, "Health"), "Status");
    return std::string(status == "none" ? "" : status);
  }
  const catalog::ContainerIndex::Entry* entry = index.find(id).entry;
  return entry && !entry->second.health.empty() ? entry->second.health : "starting";
}

// Returns the IDs of the containers of the Compose service that has these labels.
std::vector<std::string> replicasOf(const catalog::Context& c, const labels::Labels& own) {
  const auto hasSame = [&own](const catalog::ContainerFacts& facts, const char* key) {
    const std::string* value = catalog::findLabel(facts.labels, key);
    return value && own.contains(key) && *value == own.at(key);
  };
  std::vector<std::string> ids;
  for (const cluster::Node& node : c.nodes.nodes()) {
    for (const auto& [id, entry] : c.index.of(node.id)) {
      if (hasSame(entry->second, "com.docker.compose.service") &&
          hasSame(entry->second, "com.docker.compose.project"))
        ids.push_back(entry->first);
    }
  }
  return ids;
}

// Returns the route that a new image has moved, unless it has replaced the route's port by a new
// one.
std::optional<labels::RouteMove> abandonedRoute(const std::string& before,
                                                const std::string& after) {
  const std::optional<labels::RouteMove> move = labels::findRouteMove(before, after);
  const auto exposes = [](const std::string& spec, uint16_t port) {
    return std::ranges::contains(labels::routeSource(docker::CreateRequest(spec), "").tcpPorts,
                                 port);
  };
  return move && (exposes(after, move->from) || exposes(before, move->to)) ? move : std::nullopt;
}

}  // namespace

base::Task<Predecessor> observePredecessor(catalog::Context& c, std::string container) {
  const catalog::NodeReply found =
      co_await c.nodeClient.inspect(catalog::NodeClient::here(), container);
  const UsedPorts ports = co_await probePorts(c.loop, container, found.body);
  Predecessor observed{std::move(container)};
  for (const UsedPort& each : ports) {
    if (each.isOpen) observed.openPorts.push_back(each.number);
  }
  co_return observed;
}

base::Task<Readiness> checkReadiness(catalog::Context& c, const ingress::Balancer& balancer,
                                     std::string container, Predecessor predecessor) {
  using enum Readiness::State;
  const cluster::Node here = catalog::NodeClient::here();
  const catalog::NodeReply found = co_await c.nodeClient.inspect(here, container);
  if (found.status == 404) co_return Readiness{failed, "was removed"};
  if (!found.done) throw base::ApiError(503, found.why());
  const rapidjson::Document json = base::parseJson(found.body);
  const rapidjson::Value& state = base::child(json, "State");
  const auto given = base::textMap(base::child(json, "Config"), "Labels");
  const labels::Labels own(given.begin(), given.end());
  const std::string_view status = base::text(state, "Status");
  const bool isNew = status == "created";
  const std::chrono::nanoseconds age =
      base::wallTime() - std::chrono::nanoseconds(docker::parseTime(
                             isNew ? base::text(json, "Created") : base::text(state, "StartedAt")));
  if (!isNew && status != "running" && status != "paused")
    co_return Readiness{failed,
                        "exited with status " + std::to_string(base::number(state, "ExitCode"))};

  // This does not wait, because the route already serves the other port.
  const std::string spec = catalog::specOf(container, found.body).value_or("{}");
  if (!predecessor.openPorts.empty()) {
    const catalog::NodeReply old = co_await c.nodeClient.inspect(here, predecessor.id);
    const std::optional<labels::RouteMove> move =
        abandonedRoute(catalog::specOf(predecessor.id, old.body).value_or("{}"), spec);
    if (move && std::ranges::contains(predecessor.openPorts, move->from))
      co_return Readiness{failed, move->text()};
  }

  const std::string health = healthOf(c.index, container, state, own);
  std::string why = "has not run for " + base::shortDuration(steadyWithoutCheck);
  if (status != "running") {
    why = isNew ? "has not been started" : "is paused";
  } else if (!health.empty() && health != "healthy") {
    if (health == "unhealthy") co_return Readiness{failed, "is unhealthy"};
    why = "has not passed its health check";
  } else if (!health.empty() || age >= steadyWithoutCheck) {
    // A check inside the container also passes if the server listens only on its loopback address.
    const catalog::NodeReply earlier = co_await c.nodeClient.inspect(here, predecessor.id);
    const bool isStopped =
        !base::isTrue(base::child(base::parseJson(earlier.body), "State"), "Running");
    UsedPorts before = usedPorts(predecessor.id, earlier.body);
    for (UsedPort& each : before)
      each.isOpen = std::ranges::contains(predecessor.openPorts, each.number);
    if (!isStopped) before = co_await probePorts(c.loop, predecessor.id, earlier.body);
    const UsedPorts now = co_await probePorts(c.loop, container, found.body);
    const uint16_t port = missingPort(now, before, isStopped);
    const std::string taken = co_await portOfHostProgram(c, container);
    if (!taken.empty())
      co_return Readiness{failed, "publishes port " + taken + ", which a program of the host uses"};
    const std::string loss = apps::routeLostBySuccessor(predecessor.id, docker::CreateRequest(spec),
                                                        replicasOf(c, own), balancer);
    if (port == 0 && loss.empty()) co_return Readiness{ready};
    why = loss.empty() ? "accepts no connections on port " + std::to_string(port)
                       : "would lose " + loss;
    if (!loss.empty() && age >= routesCompleteWithin) co_return Readiness{failed, why};
  }
  if (base::number(json, "RestartCount") > 0)
    co_return Readiness{failed, "exited and was restarted"};
  // An edited container serves nothing meanwhile, and a mistyped port would never open.
  const bool isEdit = !labels::isComposeReplica(own) && health != "starting" &&
                      !own.contains(labels::updateDeadlineLabel);
  const base::milliseconds deadline = isEdit ? editDeadline : labels::updateDeadlineOf(own);
  // A deadline below the time that a container has to run would fail every update.
  if (age < std::max<base::milliseconds>(deadline, steadyWithoutCheck))
    co_return Readiness{pending, why};
  co_return Readiness{failed, why + " after " + base::shortDuration(deadline)};
}

}  // namespace rollouts
