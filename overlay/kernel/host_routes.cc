#include "overlay/kernel/host_routes.h"

#include <tuple>

#include "overlay/model/engine_part.h"

namespace overlay {

bool ByPlace::operator()(const Subnet& one, const Subnet& other) const {
  return std::tie(one.first, one.prefix) < std::tie(other.first, other.prefix);
}

HostRoutes hostRoutes(const NetworkDirectory::All& networks, const cluster::NodeId& self) {
  HostRoutes routes;
  for (const auto& [id, network] : networks) {
    auto own = network.hostIps.find(self);
    if (own == network.hostIps.end()) continue;
    const HostRoute route{bridgeName(network), own->second};
    const Subnet& subnet = network.pools.front().subnet;
    for (const auto& [block, owner] : network.blocks) {
      Subnet part{subnet.at(uint64_t{block} << network.blockBits), 32 - network.blockBits};
      if (owner != self) routes.emplace(part, route);
    }
    for (const auto& [address, owner] : network.fixed) {
      if (owner != self && address.bits == 32) routes.emplace(Subnet{address, 32}, route);
    }
  }
  return routes;
}

}  // namespace overlay
