#pragma once

// Rules that take what goes between a container here and one elsewhere past the host's firewall. A
// bridge hands every frame to connection tracking and to all rules of iptables (br_netfilter),
// which costs a fifth of the throughput. A frame whose sender is who it says (sources.h,
// bridge_ports.h) goes straight to the tunnel. An incoming frame is sent through the bridge device,
// which finds the container's current port even while droverd is stopped. All other frames take the
// usual path. Both directions of a connection take the same path, or conntrack would see only one.
// On a network with a policy, only TCP segments that cannot open a connection take the fast path.

#include <map>
#include <string>

#include "overlay/kernel/bridge_ports.h"
#include "overlay/kernel/tunnel.h"

namespace overlay {

// For `nft -f`, in the place of those before. `own`: the addresses of this host's containers. Pure.
std::string fastPathRules(const Tunnels& tunnels, const BridgePorts& ports,
                          const std::map<Address, Mac>& own, DeviceIndex indexOf);

}  // namespace overlay
