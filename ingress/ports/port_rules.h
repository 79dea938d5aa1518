#pragma once

// What the kernel needs so that a host answers at ports that containers of other hosts publish:
// tables of nftables, one for IPv4 and one for IPv6, which pass new connections on through the
// mesh; and a rule within the chain that Docker leaves to others. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingress/ports/client_sources.h"
#include "ingress/ports/mesh_ports.h"
#include "ingress/ports/published_ports.h"
#include "overlay/kernel/firewall.h"
#include "overlay/kernel/rule_table.h"
#include "overlay/model/address.h"

namespace ingress {

// Where a host is reached in the mesh: by IPv4, if it has such an address, and by IPv6.
struct MeshHost {
  std::optional<overlay::Address> v4;
  overlay::Address v6;
  bool operator==(const MeshHost&) const = default;
};
using MeshHosts = std::map<cluster::NodeId, MeshHost>;

// What this host lets others reach of its containers, at its own address in the mesh.
struct OwnMeshPorts {
  std::optional<overlay::Address> address;  // without one there are none
  MeshPorts ports;
  // The targets without a default route, as on an internal network.
  std::set<overlay::Address> unrouted = {};
  overlay::Address addressV6 = {};
  // The IPv6 addresses of the targets that have one, by their IPv4 address.
  std::map<overlay::Address, overlay::Address> targetsV6 = {};
  bool empty() const { return !address || ports.empty(); }
  bool operator==(const OwnMeshPorts&) const = default;
};

using overlay::taskMark;

// A statement that takes a share of the new connections.
struct Share {
  std::string statement;
  uint32_t weight = 1;
};
// Returns one rule for each share. A connection's share is drawn at random, or follows from its
// client's address.
std::string spreadRules(const std::vector<Share>& shares, bool isChosenBySource, int bits);

// What virtual addresses of services add to a table (virtual_ips.h): chains, what the
// hooks of new connections begin with, and what the one for their source does.
struct VirtualRules {
  std::string chains, jump, source;
};

// Returns both tables. Hosts that are not in `hosts` are left out; where nobody is left there is no
// port.
std::vector<overlay::RuleTable> portRules(const SharedPorts& ports, const MeshHosts& hosts,
                                          const OwnMeshPorts& own,
                                          const VirtualRules& virtualIps = {},
                                          const VirtualRules& virtualV6 = {},
                                          const ClientSources& sources = {});

// Returns the table that gives the IPv6 connections of relayed ports to loopback_relay.h. It is a
// table of its own, because a kernel may lack the statement tproxy.
overlay::RuleTable relayRules(const SharedPorts& ports);

// Docker has everything dropped that is forwarded between others' devices. What goes to and comes
// from the mesh has to be let through in the chain that Docker leaves to its users, where their own
// rules come first: what to tell iptables or ip6tables, call by call, if it has listed that chain
// so (`-S DOCKER-USER`). Nothing if all is there.
std::vector<std::vector<std::string>> missingAccepts(std::string_view listed);
// The same for connections to tasks of services on this host, which our rules have marked.
std::vector<std::vector<std::string>> missingTaskAccepts(std::string_view listed);
// Likewise, to remove them.
std::vector<std::vector<std::string>> ownAccepts(std::string_view listed);

}  // namespace ingress
