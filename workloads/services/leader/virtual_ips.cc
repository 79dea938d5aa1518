#include "workloads/services/leader/virtual_ips.h"

#include <functional>
#include <utility>

#include "overlay/model/allocation.h"

namespace services {
namespace {

// Services come in groups.
constexpr base::milliseconds addressesTogether(2), retryAllocationAfter(1'000);

}  // namespace

VirtualIps::VirtualIps(Parts parts)
    : parts_(parts),
      controller_(parts_,
                  {.name = "virtual-ips",
                   .runsOn = parts_.isOn ? catalog::RunsOn::serviceLeader : catalog::RunsOn::demand,
                   .delay = addressesTogether},
                  [this] { return reconcile(); }) {
  if (!parts_.isOn) return;
  parts_.directory.onChange([this](const ServiceDirectory::Change& change) {
    if (change.service) controller_.wake();
  });
  parts_.networks.onChange([this](const overlay::Network&, bool) { controller_.wake(); });
}

std::map<std::string, VirtualIps::Wanted> VirtualIps::wanted() const {
  std::map<std::string, Wanted> all;
  for (const auto& [id, network] : parts_.networks.all()) {
    Wanted& wanted = all[id];
    if (parts_.services.knowsServices()) continue;
    // Services and nodes that we do not know of yet keep what they have.
    for (const auto& [service, address] : network.virtualIps) wanted.services.insert(service);
    for (const auto& [host, address] : network.hostIps) wanted.hosts.insert(host);
  }
  for (const auto& [id, service] : parts_.directory.services()) {
    if (!service.asked.hasVirtualIps) continue;
    for (const ServiceNetwork& each : service.asked.networks) {
      if (const overlay::Network* network = parts_.networks.find(each.target))
        all[network->id].services.insert(id);
    }
  }
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (auto& [id, wanted] : all) wanted.hosts.insert(node.id);
  }
  return all;
}

base::Task<> VirtualIps::reconcile() {
  if (!parts_.services.knowsServices()) controller_.wakeAfter(retryAllocationAfter);
  std::map<std::string, Wanted> all = wanted();
  for (const auto& each : all) {
    const Wanted& wanted = each.second;
    const overlay::Network* network = parts_.networks.find(each.first);
    if (!network || (wanted.services.empty() && network->hostIps.empty())) continue;
    std::function<bool(overlay::Network&)> give = [&wanted](overlay::Network& now) {
      return overlay::giveVirtualIps(now, wanted.services, wanted.hosts);
    };
    overlay::Network trial = *network;
    if (!give(trial)) continue;
    std::string changed = each.first;
    base::Status given = co_await parts_.networks.edit(std::move(changed), std::move(give));
    if (given.ok()) continue;
    parts_.log.debug("failed to allocate virtual IPs", {{"reason", given.why()}});
    controller_.wakeAfter(retryAllocationAfter);
  }
}

}  // namespace services
