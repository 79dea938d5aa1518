#include "workloads/services/node/service_ingress.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/wall_clock.h"
#include "docker/protection.h"
#include "labels/network_policy.h"
#include "labels/problem.h"
#include "labels/quantity.h"
#include "labels/routes.h"
#include "workloads/services/spec/service_labels.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/store/clone.h"

namespace services {
namespace {

std::optional<std::string> taskLabelIn(const std::string& spec, const char* label) {
  if (spec.find(label) == spec.npos) return std::nullopt;
  const rapidjson::Document json = base::parseJson(spec);
  const rapidjson::Value& all = part(part(part(json, "TaskTemplate"), "ContainerSpec"), "Labels");
  return base::member(all, label) ? std::optional(std::string(base::text(all, label)))
                                  : std::nullopt;
}

ingress::ServicePorts portsOf(const ServiceDirectory& directory) {
  ingress::ServicePorts all;
  for (const auto& [id, service] : directory.services()) {
    bool bySource = taskLabelIn(service.spec, "io.drover.publish.balance") == "source";
    const std::optional<std::string> allow = taskLabelIn(service.spec, labels::publishAllowLabel);
    for (const ServicePort& each : service.ports) {
      bool isShared = !each.onHost && each.published && each.protocol != "sctp";
      if (!isShared) continue;
      for (const int bits : {32, 128})
        all[id].push_back({{bits, each.protocol, each.published}, each.target, bySource, allow});
    }
  }
  return all;
}

// Of those whose labels may ask for requests.
ingress::ServiceLabels labelsOf(const ServiceDirectory& directory) {
  ingress::ServiceLabels all;
  for (const auto& [id, service] : directory.services()) {
    // Also without route labels, because a selector or a name can lead to its tasks.
    if (service.hasMemberRoutes()) all[id][docker::authorLabel] = docker::memberAuthor;
    if (!labels::mayAskForRoutes(service.spec)) continue;
    const rapidjson::Document spec = base::parseJson(service.spec);
    for (const auto& given : part(spec, "Labels").GetObject()) {
      if (given.value.IsString())
        all[id].emplace(base::asText(given.name), base::asText(given.value));
    }
  }
  return all;
}

// Those of the containers to which requests are sent.
std::set<uint16_t> routedPorts(const labels::Labels& labels) {
  std::set<uint16_t> ports;
  try {
    for (const labels::RoutedService& each : labels::routesOf({labels, {}, {}, {}}).services)
      ports.insert(each.port);
  } catch (const labels::Problem&) {
    ports.clear();
  }
  return ports;
}

std::vector<std::string> routeWarnings(const ServiceSpec& spec, const ingress::Balancer& balancer) {
  if (!balancer.hasEntries() || !labels::mayAskForRoutes(spec.text())) return {};
  const rapidjson::Value& json = spec.json;
  labels::RouteSource source;
  source.name = base::text(json, "Name");
  for (const rapidjson::Value* owner : std::initializer_list<const rapidjson::Value*>{
           &part(part(json, "TaskTemplate"), "ContainerSpec"), &json}) {
    for (const auto& each : part(*owner, "Labels").GetObject()) {
      if (each.value.IsString())
        source.labels.emplace(base::asText(each.name), base::asText(each.value));
    }
  }
  try {
    labels::Routes routes = labels::routesOf(source);
    for (std::string& each : balancer.warningsFor(routes))
      routes.warnings.push_back(std::move(each));
    if (!routes.routers.empty() && isOnHostNetwork(readSpec(spec)) &&
        std::ranges::any_of(routes.services, &labels::RoutedService::isOwn))
      routes.warnings.emplace_back(
          "drover's load balancer cannot reach tasks on the host network, so it responds to their "
          "routes with 503");
    return std::move(routes.warnings);
  } catch (const labels::Problem& problem) {
    return {"drover's load balancer does not serve this service: " + problem.message()};
  }
}

bool hasChangedNetworks(const Service& service) {
  const auto networksIn = [](const std::string& text) {
    const rapidjson::Document spec = base::parseJson(text);
    const rapidjson::Value* networks = base::member(part(spec, "TaskTemplate"), "Networks");
    return networks ? textOf(*networks) : std::string();
  };
  return !service.previous.empty() && networksIn(service.previous) != networksIn(service.spec);
}

}  // namespace

std::vector<std::string> ingressWarnings(const ServiceSpec& spec,
                                         const ingress::Balancer& balancer) {
  std::vector<std::string> warnings = routeWarnings(spec, balancer);
  for (std::string& each : misplacedLabelWarnings(spec)) warnings.push_back(std::move(each));
  return warnings;
}

bool hasChangedLabels(const Service& service, std::string_view prefix) {
  const auto labelsIn = [prefix](const std::string& text) {
    if (text.find(prefix) == std::string::npos) return std::map<std::string, std::string>();
    const rapidjson::Document spec = base::parseJson(text);
    std::map<std::string, std::string> all = base::textMap(spec, "Labels");
    all.merge(base::textMap(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Labels"));
    std::erase_if(all, [prefix](const auto& each) { return !each.first.starts_with(prefix); });
    return all;
  };
  return labelsIn(service.spec) != labelsIn(service.previous);
}

std::string routeProblemOf(const Service& service, const ServiceDirectory& directory,
                           const ingress::Balancer& balancer, bool followsFailure) {
  using ServerState = ingress::ServerStatus::State;
  const bool hasOwnLabels = service.spec.find("\"io.drover.lb.") != std::string::npos;
  // A service that only defines a middleware has a port because Traefik asks for one, and no rule.
  const bool hasTraefikRule = service.spec.find(".rule\":") != std::string::npos;
  if (!labels::mayAskForRoutes(service.spec)) return {};
  if (balancer.isApplyingLabels(service.id)) return "checking its routes";
  if (!hasOwnLabels && !hasTraefikRule && service.spec.find("\"traefik.") != std::string::npos)
    return {};
  const std::set<std::string> lost = directory.lostNodes();
  // A new task reaches the load balancer a moment after it runs. Some, such as clones, never do.
  constexpr std::chrono::seconds routedWithin(2);
  // A task's node opens a changed port a moment after the update, but never for a task on the
  // host's network.
  constexpr std::chrono::seconds relabeledWithin(30);
  // HAProxy computes each password hash when it reloads, which can take long.
  constexpr std::chrono::minutes reloadedWithin(2);
  const std::chrono::seconds updated(labels::parseTime(service.updated, 0).value_or(0));
  const bool isRecent = base::wallTime() < updated + relabeledWithin;
  std::set<std::string_view> containers, unrouted;
  for (const auto& [id, task] : directory.tasksOf(service.id)) {
    if (task.state != State::running || !isWanted(task) || lost.contains(task.node)) continue;
    if (isRecent && balancer.awaitsPort(task.container)) return "checking its routes";
    if (base::wallTime() < task.ran + reloadedWithin && balancer.isApplyingLabels(task.container))
      return "checking its routes";
    containers.insert(task.container);
    if (base::wallTime() < task.ran + routedWithin) unrouted.insert(task.container);
  }
  for (const ingress::RouteStatus& status : balancer.routeStatuses()) {
    if (!status.route || !status.isWanted || !status.needsServers) continue;
    const std::string subject = "route " + status.name;
    if (status.route->hasOtherProxy) {
      const bool isOwn =
          std::ranges::any_of(status.definers, [&](auto id) { return containers.contains(id); });
      // A service that publishes an entrypoint's port gets its requests there.
      const bool hasPort = std::ranges::any_of(balancer.entries(), [&](const ingress::Entry& each) {
        return std::ranges::count(service.ports, each.port, &ServicePort::published) > 0;
      });
      if (isOwn && !hasPort) return subject + ": " + status.reason;
      continue;
    }
    for (size_t i = 0; i < status.servers.size(); i++) {
      if (!containers.contains(status.route->servers[i].container)) continue;
      unrouted.erase(status.route->servers[i].container);
      const ingress::ServerStatus& server = status.servers[i];
      if (status.isOutdated || (status.isRejected && status.hasOwnPorts))
        return subject + ": " + status.reason;
      if (server.state == ServerState::starting) return "checking " + subject;
      if (server.state == ServerState::unreachable) return subject + ": " + server.reason;
      if ((hasOwnLabels || !status.route->shadowedBy.empty()) &&
          server.state == ServerState::serving &&
          status.state == ingress::RouteStatus::State::unavailable)
        return subject + ": " + status.reason;
    }
    if (status.state != ingress::RouteStatus::State::unavailable ||
        std::ranges::count(status.servers, ServerState::standby, &ingress::ServerStatus::state) >
            0 ||
        std::ranges::none_of(status.definers, [&](auto id) { return containers.contains(id); }))
      continue;
    // The service's labels may also send requests elsewhere, or nowhere by mistake.
    const labels::RoutedService& target = status.route->service;
    const bool counts = target.isOwn() ? status.servers.empty()
                                       : hasChangedLabels(service, "io.drover.lb.") ||
                                             (followsFailure && target.host.empty());
    const bool hasMistake =
        status.route->hasMistake ||
        (counts && target.isOwn() && (followsFailure || hasChangedNetworks(service)));
    if (hasOwnLabels ? counts || hasMistake : hasMistake && status.hasOwnPorts)
      return subject + ": " + status.reason;
  }
  return unrouted.empty() ? "" : "checking its routes";
}

void serveServices(ServiceDirectory& directory, ingress::PortService& ports,
                   ingress::ContainerPorts& containerPorts, ingress::Balancer& balancer) {
  directory.onChange([&](const ServiceDirectory::Change& change) {
    if (!change.service) return;
    ingress::ServicePorts published = portsOf(directory);
    ingress::ServiceLabels labels = labelsOf(directory);
    std::map<std::string, std::set<uint16_t>> reached;
    ingress::ServicesByPort tcpPorts;
    for (const auto& [service, all] : published) {
      for (const ingress::ServicePort& each : all) {
        reached[service].insert(each.target);
        if (each.port.protocol == "tcp") tcpPorts[each.port.number] = service;
      }
    }
    for (const auto& [service, given] : labels) reached[service].merge(routedPorts(given));
    ingress::ServiceAnswerers answering = answerers(directory.services());
    // Before they answer, so that there is no gap.
    for (const auto& [service, each] : answering) {
      const std::set<uint16_t> own = reached[service];
      for (const auto& [other, share] : each) reached[other].insert(own.begin(), own.end());
    }
    containerPorts.setServicePorts(std::move(reached));
    balancer.setServicePorts(std::move(tcpPorts));
    balancer.setServices(std::move(labels), sharesOf(answering));
    ports.setServicePorts(std::move(published), std::move(answering));
  });
}

}  // namespace services
