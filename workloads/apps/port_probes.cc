#include "workloads/apps/port_probes.h"

#include <algorithm>
#include <utility>

#include "base/duration.h"
#include "base/offload.h"
#include "base/wall_clock.h"

namespace apps {
namespace {

constexpr base::milliseconds probePortsEvery(500), probeResultsLast(10'000);
// A task's node opens a port a moment after the start or the update, unless it has none left.
constexpr std::chrono::seconds portOpensWithin(30);

}  // namespace

PortProbes::PortProbes(const catalog::Runtime& runtime, const services::ServiceDirectory& directory,
                       ingress::PortService& ports)
    : loop_(runtime.loop),
      nodes_(runtime.nodes),
      directory_(directory),
      ports_(ports),
      controller_(runtime, {.name = "port-probes", .runsOn = catalog::RunsOn::demand},
                  [this] { return probeDue(); }) {}

std::vector<PortProbes::Listener> PortProbes::listenersOf(const services::Service& service) const {
  if (service.ports.empty() || !ports_.isOn()) return {};
  const services::Instant updated =
      std::chrono::seconds(base::parseTime(service.updated, 0).value_or(0));
  const std::set<std::string> lost = directory_.lostNodes();
  std::vector<Listener> listeners;
  for (const auto& [id, task] : directory_.tasksOf(service.id)) {
    if (task.state != services::State::running || !isWanted(task) || lost.contains(task.node))
      continue;
    for (const services::ServicePort& port : service.ports) {
      if (port.onHost || port.protocol != "tcp") continue;
      if (const auto way = ports_.meshPortOf(task.container, port.target)) {
        // A changed entry of the service's ports must not get the earlier one's result.
        std::string name = task.container + ":" + std::to_string(port.published) + ":" +
                           std::to_string(port.target);
        listeners.push_back({port, {std::move(name), way->first, way->second}});
      } else {
        const bool isOverdue = base::wallTime() >= std::max(task.ran, updated) + portOpensWithin;
        listeners.push_back({port, {task.container, "", 0}, isOverdue});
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

std::string PortProbes::ownName() const {
  for (const cluster::Node& node : nodes_.nodes()) {
    if (node.id == nodes_.self()) return node.name;
  }
  return {};
}

std::vector<PortState> PortProbes::statesOf(const services::Service& service) {
  std::vector<PortState> states;
  for (const Listener& each : listenersOf(service)) {
    PortState& state = states.emplace_back(PortState{each.port.published, each.port.target});
    state.isAssigned = !std::ranges::contains(service.asked.ports, each.port.published,
                                              &services::ServicePort::published);
    if (ports_.isTaken(each.port.published)) state.takenOn = ownName();
    if (each.isOverdue) state.probe = PortState::Probe::closed;
    if (each.target.port == 0) continue;
    const auto last = results_.find(each.target);
    if (last != results_.end() && loop_.now() < last->second.time + probeResultsLast) {
      const bool isOpen = last->second.result == ingress::ProbeResult::accepted;
      state.probe = isOpen ? PortState::Probe::open : PortState::Probe::closed;
      if (loop_.now() < last->second.time + probePortsEvery) continue;
    }
    due_.insert(each.target);
    controller_.wake();
  }
  return states;
}

base::Task<> PortProbes::probeDue() {
  auto work = [targets = due_] { return ingress::probeServers(targets); };
  const ingress::ProbeResults found = co_await base::offload(loop_, std::move(work));
  co_await ports_.settled();  // only its pass finds the ports that other programs have
  due_.clear();
  std::erase_if(results_, [this](const auto& each) {
    return loop_.now() >= each.second.time + probeResultsLast;
  });
  for (const auto& [target, result] : found) results_[target] = {result, loop_.now()};
}

}  // namespace apps
