#pragma once

// Decides which connections to published ports keep their source address. An outside client keeps
// it. Source NAT applies to clients that the container could mistake for neighbors or cannot reply
// to: containers, the entry node itself, and the container's own host. Pure.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "ingress/ports/published_ports.h"
#include "overlay/kernel/mesh.h"

namespace ingress {

struct ClientSources {
  // By mesh address, the nodes that the client tunnel leads to, with their own addresses.
  std::map<overlay::Address, std::set<overlay::Address>> tunneled;
  std::vector<overlay::Subnet> containerSubnets;  // of all nodes
  std::set<overlay::Address> self;                // this node's mesh addresses
  bool forwardsIpv6 = true;  // otherwise only its own processes reach other nodes by IPv6
};

ClientSources clientSources(const std::map<cluster::NodeId, overlay::MeshFacts>& nodes,
                            const cluster::NodeId& self, std::string_view clusterId,
                            std::vector<overlay::Subnet> networks);

// Returns the destination for connections to `target`: its address in the client tunnel if they
// keep their source there, and otherwise `target` itself.
overlay::Address destinationOf(const ClientSources& sources, const Targets& targets,
                               const overlay::Address& target);

// Returns the rules of a chain that rewrites the source of the connections that must not keep it.
std::string sourceNatRules(const ClientSources& sources, const SharedPorts& ports, int bits);

}  // namespace ingress
