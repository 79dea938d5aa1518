#pragma once

// The rules of our own nftables table on each host: they keep the traffic between hosts encrypted
// and containers away from the ports by which hosts speak to each other, and pass on what
// containers ask of their own host. Networks stay apart, also when somebody has flushed the
// engine's own rules. Only published ports of containers are reachable from outside their network,
// whichever engine the host runs. What others filter stays as it is: we only drop. Pure.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "overlay/kernel/rule_table.h"
#include "overlay/model/address.h"

namespace overlay {

// Marks connections to tasks of services (conntrack's mark): "drvr".
inline constexpr std::string_view taskMark = "0x64727672";

constexpr const char* firewallTable = "drover";

struct FirewallPorts {
  uint16_t cluster = 0;  // TCP, of droverd
  uint16_t gossip = 0;   // UDP, as all below
  uint16_t wireguard = 0;
  uint16_t encrypted = 0;  // VXLAN that only goes through the mesh
  uint16_t plain = 0;      // VXLAN that does not
};

// What containers of this host publish on all of its addresses, so that other hosts may ask for it.
struct PublishedPorts {
  std::set<uint16_t> tcp, udp;
};

struct FirewallPlan {
  FirewallPorts ports;
  std::set<Address> hosts;  // the addresses of all nodes
  PublishedPorts published;
  std::set<Address> services;     // service_address.h
  std::set<std::string> bridges;  // of the cluster's networks on this host, by device
  // The bridges that reject direct routing to their containers, for IPv4 and for IPv6.
  std::set<std::string> closedV4 = {}, closedV6 = {};
  std::vector<Subnet> subnets = {};  // of the cluster's networks; they do not overlap
};

RuleTable firewallRules(const FirewallPlan& plan);
// Returns further chains for that table, which keep TCP through a narrow mesh from being
// fragmented.
std::string segmentRules(uint32_t meshMtu);

}  // namespace overlay
