#pragma once

// Who gets which addresses: subnets for networks, blocks for nodes, addresses for containers. Pure.

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/types.h"
#include "overlay/model/address.h"
#include "overlay/model/network.h"

namespace overlay {

// The first subnet of `pool` with this prefix that overlaps with none of `taken`; nothing if there
// is none.
std::optional<Subnet> freeSubnet(const Subnet& pool, int prefix, std::vector<Subnet> taken);

// The size of a block, as a power of two, in a network of this subnet: so that each of `nodes` can
// have two at least, as far as there are so many addresses.
int blockBitsFor(const Subnet& subnet, size_t nodes);

// The first block that is nobody's and has an address that a container can get without asking.
std::optional<uint32_t> freeBlock(const Network& network);

// Assigns a free block to a node or, if none is free, a block of a removed node. Returns whether it
// found one.
bool assignBlock(Network& network, const cluster::NodeId& node,
                 const std::function<bool(const cluster::NodeId&)>& wasRemoved);

// The place in the network's subnets of an address that this node may give to a container: in one
// of its blocks, and nobody's. Nothing if there is none left.
std::optional<uint64_t> freePlace(const Network& network, const cluster::NodeId& node,
                                  const std::function<bool(uint64_t place)>& isTaken);

// Gives a node the address from which its own processes ask containers of others (host_routes.h),
// if it has none; but in a network of few addresses these are the containers'. Whether that changes
// anything.
bool giveHostIp(Network& network, const cluster::NodeId& node);

// Has these services reached at virtual addresses, and no others, as far as there is room; and
// these nodes pass that on, if there are any. Whether that changes anything.
bool giveVirtualIps(Network& network, const std::set<std::string>& services,
                    const std::set<cluster::NodeId>& nodes);

// Whether no container can have this address: the network's own, the broadcast's, the gateway, or
// an auxiliary one.
bool isReserved(const Pool& pool, const Address& address);

}  // namespace overlay
