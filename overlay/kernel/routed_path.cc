#include "overlay/kernel/routed_path.h"

namespace overlay {

MeshConfig withRoutedBlocks(MeshConfig mesh, const Tunnels& tunnels) {
  std::map<Address, MeshPeer*> peers;
  for (MeshPeer& peer : mesh.peers) {
    for (const Subnet& each : peer.addresses) peers[each.first] = &peer;
  }
  for (const auto& [name, tunnel] : tunnels) {
    for (const auto& [host, blocks] : tunnel.routed.blocks) {
      const auto peer = peers.find(host);
      if (peer != peers.end()) peer->second->addresses.insert(blocks.begin(), blocks.end());
    }
  }
  return mesh;
}

RuleTable routedRules(const Tunnels& tunnels, DeviceIndex indexOf) {
  RuleTable table{"netdev drover_routed", {}, {}};
  for (const auto& [name, tunnel] : tunnels) {
    for (const Subnet& each : tunnel.routed.subnets)
      table.elements[each.first.bits == 32 ? "bridges" : "bridges6"].insert(
          each.text() + " . " + each.text() + " : " +
          std::to_string(indexOf(tunnel.bridge.c_str())));
  }
  if (table.elements.empty()) return table;
  // The comment makes the table differ once the device has been recreated.
  table.rules = "# device " + std::to_string(indexOf(meshDevice)) + R"(
map bridges { type ipv4_addr . ipv4_addr : iface_index; flags interval; }
map bridges6 { type ipv6_addr . ipv6_addr : iface_index; flags interval; }
chain from_mesh {
type filter hook ingress device )" +
                meshDevice + R"( priority 0;
ip protocol tcp fwd ip to ip daddr device ip saddr . ip daddr map @bridges
ip6 nexthdr tcp fwd ip6 to ip6 daddr device ip6 saddr . ip6 daddr map @bridges6
}
)";
  return table;
}

}  // namespace overlay
