#pragma once

// How this host's own processes, and containers on its network, ask containers of other hosts by
// address. All hosts have the gateway's address, so what is sent from it is answered to another
// host; these routes have it sent from an address that is this host's alone (Network::hostIps).
// Containers of this host still see the gateway. Pure.

#include <map>
#include <string>

#include "cluster/types.h"
#include "overlay/model/address.h"
#include "overlay/model/network_directory.h"

namespace overlay {

struct HostRoute {
  std::string device;  // a network's bridge
  Address source;
  bool operator==(const HostRoute&) const = default;
};
struct ByPlace {
  bool operator()(const Subnet& one, const Subnet& other) const;
};
using HostRoutes = std::map<Subnet, HostRoute, ByPlace>;

// To the blocks of addresses that other nodes have, and to those that were asked for there.
HostRoutes hostRoutes(const NetworkDirectory::All& networks, const cluster::NodeId& self);

}  // namespace overlay
