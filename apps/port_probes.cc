#include "apps/port_probes.h"

#include <algorithm>
#include <utility>

#include "base/offload.h"
#include "base/wall_clock.h"
#include "labels/quantity.h"

namespace apps {
namespace {

constexpr base::milliseconds probePortsEvery(1'000), probeResultsLast(10'000);
// A task's node opens a port a moment after the start or the update, but never for a task on the
// host's network.
constexpr std::chrono::seconds portOpensWithin(30);

}  // namespace

PortProbes::PortProbes(const catalog::Runtime& runtime, const services::ServiceDirectory& directory,
                       const ingress::PortService& ports)
    : loop_(runtime.loop),
      directory_(directory),
      ports_(ports),
      controller_(runtime, {.name = "port-probes", .runsOn = catalog::RunsOn::demand},
                  [this] { return probeDue(); }) {}

std::vector<PortProbes::Listener> PortProbes::listenersOf(const services::Service& service) const {
  if (service.ports.empty() || !ports_.isOn()) return {};
  const services::Instant updated =
      std::chrono::seconds(labels::parseTime(service.updated, 0).value_or(0));
  const std::set<std::string> lost = directory_.lostNodes();
  std::vector<Listener> listeners;
  for (const auto& [id, task] : directory_.tasksOf(service.id)) {
    if (task.state != services::State::running || !isWanted(task) || lost.contains(task.node))
      continue;
    for (const services::ServicePort& port : service.ports) {
      if (port.onHost || port.protocol != "tcp") continue;
      if (const auto way = ports_.meshPortOf(task.container, port.target)) {
        listeners.push_back({port, {task.container, way->first, way->second}});
      } else if (base::wallTime() < std::max(task.ran, updated) + portOpensWithin) {
        listeners.push_back({port, {task.container, "", 0}});
      }
    }
  }
  return listeners;
}

base::Task<std::set<uint16_t>> PortProbes::findServedPorts(
    std::vector<const services::Service*> all) const {
  std::vector<Listener> listeners;
  std::set<ingress::ProbeTarget> targets;
  std::set<uint16_t> ports;
  for (const services::Service* service : all) {
    for (const Listener& each : listenersOf(*service)) {
      if (each.target.port == 0) continue;
      listeners.push_back(each);
      targets.insert(each.target);
      ports.insert(each.port.published);
    }
  }
  if (targets.empty()) co_return ports;
  auto work = [targets = std::move(targets)] { return ingress::probeServers(targets); };
  const ingress::ProbeResults found = co_await base::offload(loop_, std::move(work));
  for (const Listener& each : listeners) {
    if (!found.contains(each.target) || found.at(each.target) != ingress::ProbeResult::accepted)
      ports.erase(each.port.published);
  }
  co_return ports;
}

const PortProbes::Result* PortProbes::recentResult(const Listener& listener) const {
  const auto found = results_.find(listener.target);
  const bool isRecent =
      found != results_.end() && loop_.now() < found->second.time + probeResultsLast;
  return isRecent ? &found->second : nullptr;
}

void PortProbes::refresh(const services::Service& service) {
  for (const Listener& each : listenersOf(service)) {
    const Result* last = recentResult(each);
    if (each.target.port == 0 || (last && loop_.now() < last->time + probePortsEvery)) continue;
    due_.insert(each.target);
    controller_.wake();
  }
}

base::Task<> PortProbes::probeDue() {
  auto work = [targets = due_] { return ingress::probeServers(targets); };
  const ingress::ProbeResults found = co_await base::offload(loop_, std::move(work));
  due_.clear();
  std::erase_if(results_, [this](const auto& each) {
    return loop_.now() >= each.second.time + probeResultsLast;
  });
  for (const auto& [target, result] : found) results_[target] = {result, loop_.now()};
}

std::string PortProbes::problemOf(const services::Service& service,
                                  const std::set<uint16_t>& ports) const {
  std::string problem;
  for (const Listener& each : listenersOf(service)) {
    if (!ports.contains(each.port.published)) continue;
    const Result* last = recentResult(each);
    if (!last) {
      problem = "checking its ports";
    } else if (last->result != ingress::ProbeResult::accepted) {
      return "published port " + std::to_string(each.port.published) +
             " no longer works, because nothing accepts connections on port " +
             std::to_string(each.port.target) +
             " of a task; publish the port that the application listens on, and let it listen on "
             "all addresses";
    }
  }
  return problem;
}

std::string PortProbes::warningOf(const services::Service& service) const {
  const std::vector<Listener> listeners = listenersOf(service);
  const auto isRefused = [this](const Listener& each) {
    const Result* last = recentResult(each);
    return last && last->result == ingress::ProbeResult::refused;
  };
  if (listeners.empty() || !std::ranges::all_of(listeners, isRefused)) return {};
  return "nothing accepts connections yet on port " +
         std::to_string(listeners.front().port.target) + ", which is published as " +
         std::to_string(listeners.front().port.published);
}

}  // namespace apps
