#include "ingress/ports/service_ports.h"

#include <algorithm>
#include <optional>

namespace ingress {
namespace {

// Where a task's port is asked for on the host `self`; nothing as long as there is no way.
std::optional<MeshTarget> targetOf(const ServiceTask& task, uint16_t number,
                                   const cluster::NodeId& self, const MeshHosts& hosts,
                                   const MeshPorts& own) {
  if (task.host == self) {
    auto here = own.find(number);
    return here == own.end() ? std::nullopt : std::optional(here->second);
  }
  auto host = hosts.find(task.host);
  if (host == hosts.end() || !host->second.v4) return std::nullopt;
  return MeshTarget{*host->second.v4, number};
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
    if (std::optional<MeshTarget> target = targetOf(task, number, self, hosts, own))
      targets.insert(*target);
  }
  return targets;
}

void addServicePorts(const ServiceWorld& world, const cluster::NodeId& self,
                     const std::set<cluster::NodeId>& up, const MeshHosts& hosts,
                     const MeshPorts& own, SharedPorts& ports, PortHolders& holders) {
  using Tasks = std::vector<std::pair<const std::string*, const ServiceTask*>>;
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
      Targets targets;
      targets.isChosenBySource = each.isChosenBySource;
      std::map<MeshTarget, std::string> answering;  // and whose they are
      for (const auto& [id, task] : tasks) {
        auto reach = world.reach.find(*id);
        if (reach == world.reach.end()) continue;
        auto number = reach->second.find(each.target);
        if (number == reach->second.end()) continue;
        std::optional<MeshTarget> target = targetOf(*task, number->second, self, hosts, own);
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
