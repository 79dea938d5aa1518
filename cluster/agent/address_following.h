#pragma once

// Decides which address a node takes when its interface has lost the one that it used. Pure.

#include <string>
#include <vector>

#include "cluster/agent/node_addresses.h"

namespace cluster {

struct HostAddress {
  std::string interface;
  Endpoint ip;                // without a port
  int prefix = 0;             // of its subnet, in its own address family
  bool isDeprecated = false;  // IPv6: it works until its lifetime ends
  bool isTemporary = false;   // IPv6 privacy extensions replace it every day
};

struct FollowedAddresses {
  NodeAddresses addresses;
  std::string error;  // names an address that is gone and has no successor
};

// Replaces each address that its interface has lost with the one that it has got instead. An
// address that was never on this host, such as that of a NAT router, stays. If a replaced address
// returns, the node goes back to it.
FollowedAddresses followInterfaces(NodeAddresses addresses, const std::vector<HostAddress>& host);

}  // namespace cluster
