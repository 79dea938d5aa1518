#pragma once

// The nftables rules that keep containers inside their environment. Pure.

#include <set>
#include <string>
#include <string_view>

#include "overlay/kernel/firewall.h"

namespace overlay {

// Returns a chain for the table of firewallRules(). It drops what containers send to the cluster's
// ports on `hosts`, the nodes of other environments, where a forged VXLAN packet would enter a
// private network. Empty without such hosts.
std::string foreignHostRules(const FirewallPorts& ports, const std::set<Address>& hosts);

// Returns the table that drops what containers send to the metadata servers of cloud providers,
// which hand out the host's credentials. DNS passes, because some providers serve it there.
// Without `isBlocked` the table has no rules, which removes it.
RuleTable cloudMetadataRules(bool isBlocked);

// The bridge on which the engine runs the steps of builds.
struct BuildBridge {
  std::string device;  // empty: no build is confined
  std::set<Address> containers;
  bool operator==(const BuildBridge&) const = default;
};
// Reads the engine's response to GET /networks/bridge.
BuildBridge buildBridgeOf(std::string_view network);

// Returns chains for the table of firewallRules(). They block the metadata servers for the
// `bridges` of previews, and for all senders on the bridge of `builds` except its containers.
std::string previewRules(const std::set<std::string>& bridges, const BuildBridge& builds);

}  // namespace overlay
