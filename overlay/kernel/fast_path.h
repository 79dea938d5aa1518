#pragma once

// Rules that take what goes between a container here and one elsewhere past the host's firewall. A
// bridge hands every frame to connection tracking and to all rules of iptables (br_netfilter),
// which costs a fifth of the throughput. A frame whose sender is who it says (sources.h,
// bridge_ports.h) is given to the bridge as if the host had sent it: so the bridge still decides
// where it goes, and nobody looks at it twice. All others take the usual way, as all do without
// these rules. Both directions of a connection go one way, else tracking would find half of one.

#include <map>
#include <string>

#include "overlay/kernel/bridge_ports.h"
#include "overlay/kernel/tunnel.h"

namespace overlay {

// For `nft -f`, in the place of those before. `own`: the addresses of this host's containers. Pure.
std::string fastPathRules(const Tunnels& tunnels, const BridgePorts& ports,
                          const std::map<Address, Mac>& own);

}  // namespace overlay
