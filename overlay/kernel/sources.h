#pragma once

// Who may send from which address: rules in a bridge table of our own, so that no container takes
// another's address on the cluster's networks, on this host or any other. Pure.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "overlay/kernel/rule_table.h"
#include "overlay/kernel/tunnel.h"
#include "overlay/model/network_directory.h"

namespace overlay {

// The addresses of this host's containers on the cluster's networks, whether they run or not.
std::map<Address, Mac> ownSources(const NetworkDirectory::All& networks,
                                  const catalog::ContainerIndex::Owned& containers);
// The MAC that a container gets with this address, be it of IPv4 or IPv6; nothing if no network has
// it.
std::optional<Mac> sourceMac(const Network& network, const Address& address);

// Without those that are inside another one, as networks of two halves of a cluster may be: a set
// of nft takes none that overlap.
std::vector<Subnet> widest(std::vector<Subnet> all);
// Returns the subnets of all networks, without those that lie inside another one.
std::vector<Subnet> subnetsOf(const NetworkDirectory::All& networks);

// Without networks there is no such table.
RuleTable sourceRules(const NetworkDirectory::All& networks, const std::map<Address, Mac>& sources);

}  // namespace overlay
