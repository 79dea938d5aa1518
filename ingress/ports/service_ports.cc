#include "ingress/ports/service_ports.h"

#include <algorithm>
#include <optional>

namespace ingress {
namespace {

std::map<overlay::Address, overlay::Address> ipv6AddressesOf(const ServiceTask& task) {
  std::map<overlay::Address, overlay::Address> byV4;
  for (const auto& [network, v4] : task.addresses) {
    for (const auto& [same, v6] : task.addresses) {
      if (same == network && v4.bits == 32 && v6.bits == 128) byV4.emplace(v4, v6);
    }
  }
  return byV4;
}

// Where a task's port is asked for on the host `self`; nothing as long as there is no way.
std::optional<MeshTarget> targetOf(const ServiceTask& task, uint16_t number, int bits,
                                   const cluster::NodeId& self, const MeshHosts& hosts,
                                   const MeshPorts& own) {
  if (task.host == self) {
    auto here = own.find(number);
    if (here == own.end()) return std::nullopt;
    if (bits == 32) return here->second;
    const auto byV4 = ipv6AddressesOf(task);
    const auto v6 = byV4.find(here->second.address);
    if (v6 == byV4.end()) return std::nullopt;
    return MeshTarget{v6->second, here->second.port};
  }
  auto host = hosts.find(task.host);
  if (host == hosts.end() || !host->second.v4) return std::nullopt;
  if (bits == 32) return MeshTarget{*host->second.v4, number};
  if (ipv6AddressesOf(task).empty()) return std::nullopt;
  return MeshTarget{host->second.v6, number};
}

}  // namespace

Answerers answerersOf(const ServiceAnswerers& all, const std::string& service) {
  auto known = all.find(service);
  return known == all.end() ? Answerers{{service, 100}} : known->second;
}

std::set<MeshTarget> targetsOf(const ServiceTask& task, const Reach& reach,
                               const cluster::NodeId& self, const MeshHosts& hosts,
                               const MeshPorts& own) {
  std::set<MeshTarget> targets;
  for (const auto& [port, number] : reach) {
    for (int bits : {32, 128}) {
      if (std::optional<MeshTarget> target = targetOf(task, number, bits, self, hosts, own))
        targets.insert(*target);
    }
  }
  return targets;
}

std::optional<MeshTarget> findTarget(const ServiceWorld& world, const std::string& container,
                                     uint16_t port, int bits, const cluster::NodeId& self,
                                     const MeshHosts& hosts, const MeshPorts& own) {
  const auto task = world.tasks.find(container);
  const auto reach = world.reach.find(container);
  if (task == world.tasks.end() || reach == world.reach.end()) return std::nullopt;
  const auto number = reach->second.find(port);
  if (number == reach->second.end()) return std::nullopt;
  return targetOf(task->second, number->second, bits, self, hosts, own);
}

std::set<Port> yieldToServices(Publications& publications, const ServicePorts& services,
                               const cluster::NodeId& self) {
  std::set<Port> ofServices, boundHere;
  for (const auto& [service, published] : services) {
    for (const ServicePort& each : published) ofServices.insert(each.port);
  }
  for (auto& [id, published] : publications) {
    auto& [host, publication] = published;
    for (const Port& port : publication.chosen) {
      if (!ofServices.contains(port)) continue;
      publication.ports.erase(port);
      if (host == self) boundHere.insert(port);
    }
  }
  return boundHere;
}

void addServicePorts(const ServiceWorld& world, const cluster::NodeId& self,
                     const std::set<cluster::NodeId>& up, const MeshHosts& hosts,
                     const MeshPorts& own, SharedPorts& ports, PortHolders& holders) {
  using Tasks = std::vector<std::pair<const std::string*, const ServiceTask*>>;
  // `ports` has no entry for what only this node's containers publish.
  const PortHolders ofContainers = holders;
  std::map<std::string, Tasks> byService;
  for (const auto& [id, task] : world.tasks) byService[task.service].emplace_back(&id, &task);
  for (const auto& [service, published] : world.ports) {
    const Answerers answerers = answerersOf(world.answerers, service);
    Tasks tasks;
    // Whose tasks may go on with the connections that they have, also while they are being stopped.
    std::set<cluster::NodeId> connected;
    for (const auto& [answerer, share] : answerers) {
      for (const auto& each : byService[answerer]) {
        if (share > 0 && each.second->isWell) tasks.push_back(each);
        if (each.second->host != self) connected.insert(each.second->host);
      }
    }
    auto isUp = [&](const auto& each) { return up.contains(each.second->host); };
    // It may be a droverd alone that is away.
    if (std::any_of(tasks.begin(), tasks.end(), isUp))
      std::erase_if(tasks, [&](const auto& each) { return !isUp(each); });
    for (const ServicePort& each : published) {
      if (const auto held = ofContainers.find(each.port);
          held != ofContainers.end() && held->second.contains(self))
        continue;
      Targets targets;
      targets.isChosenBySource = each.isChosenBySource;
      targets.keepsSource =
          std::ranges::all_of(tasks, [](const auto& one) { return one.second->keepsSource; });
      std::map<MeshTarget, std::string> answering;  // and whose they are
      for (const auto& [id, task] : tasks) {
        std::optional<MeshTarget> target =
            findTarget(world, *id, each.target, each.port.bits, self, hosts, own);
        if (!target) continue;
        answering.emplace(*target, task->service);
        targets.here = targets.here || task->host == self;
        if (task->host == self) continue;
        targets.others.insert(task->host);
        holders[each.port].insert(task->host);
      }
      if (!connected.empty() && each.port.protocol == "tcp")
        holders[each.port].insert(connected.begin(), connected.end());
      targets.tasks = weightsOf(answering, answerers);
      // What a container publishes by itself is that one's.
      if (!targets.tasks.empty()) ports.try_emplace(each.port, std::move(targets));
    }
  }
}

std::map<overlay::Address, overlay::Address> ipv6Addresses(const ServiceTasks& tasks,
                                                           const cluster::NodeId& self) {
  std::map<overlay::Address, overlay::Address> byV4;
  for (const auto& [id, task] : tasks) {
    if (task.host == self) byV4.merge(ipv6AddressesOf(task));
  }
  return byV4;
}

void addRoutedPorts(const RoutedPorts& routed, const OwnMeshPorts& own, SharedPorts& ports) {
  for (const auto& [number, all] : routed) {
    Targets targets;
    for (const auto& [target, weight] : all) {
      if (target.address != own.address) {
        targets.tasks[target] = weight;
      } else if (auto here = own.ports.find(target.port); here != own.ports.end()) {
        targets.tasks[here->second] = weight;
        targets.here = true;
      }
    }
    if (!targets.tasks.empty()) ports.try_emplace({32, "udp", number}, std::move(targets));
  }
}

}  // namespace ingress
