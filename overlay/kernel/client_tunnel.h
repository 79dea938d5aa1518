#pragma once

// The client tunnel forwards connections to published ports without changing their source address.
// WireGuard carries only packets between mesh addresses, so it is a VXLAN device inside the mesh.
// The container's host marks each connection with the node that it entered by, and routes the
// replies by that mark. Pure.

#include <cstdint>
#include <vector>

#include "overlay/kernel/rule_table.h"
#include "overlay/kernel/tunnel.h"

namespace overlay {

constexpr const char* clientDevice = "drv-clients";
constexpr uint32_t clientTunnelVni = 2;
constexpr Subnet clientSubnetV4{{32, 0xa9fe4000}, 18};

// A mark has these upper bits, and the place of the entry node in the mesh's IPv4 subnet below
// them. It is also the number of the routing table that leads to that node.
constexpr uint32_t returnMarkBase = 0x64720000, returnMarkMask = 0xffffc000;

// Returns a node's address in the tunnel, given its address in the mesh.
Address clientTunnelAddress(const Address& mesh);
// The inverse. Returns any address outside the tunnel unchanged. `anyMeshV6` is the IPv6 mesh
// address of any node.
Address meshAddressBehind(const Address& address, const Address& anyMeshV6);

// How replies reach one other node.
struct ReturnPath {
  Mac mac{};
  Address meshV4, meshV6;
  uint32_t mark() const;
};

// Marks the connections from these nodes and their replies. Without any, there is no table.
RuleTable returnRules(const std::vector<ReturnPath>& paths);

}  // namespace overlay
