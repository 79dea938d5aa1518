#pragma once

// The routed path carries TCP between containers through wireguard-go without a VXLAN header.
// wireguard-go reads and writes up to 64 KiB of a TCP stream at a time, but each VXLAN packet by
// itself. This file has the receiving side, and fast_path.h the sending side. Pure.

#include "overlay/kernel/mesh.h"
#include "overlay/kernel/rule_table.h"
#include "overlay/kernel/tunnel.h"

namespace overlay {

// Lets each peer use its own address blocks of these networks.
MeshConfig withRoutedBlocks(MeshConfig mesh, const Tunnels& tunnels);

// Delivers a packet from the mesh to a network's bridge if both of its addresses are in that
// network. Without such networks, there is no table.
RuleTable routedRules(const Tunnels& tunnels, DeviceIndex indexOf);

}  // namespace overlay
