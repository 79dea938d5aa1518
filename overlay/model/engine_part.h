#pragma once

// The part that one engine has in a network of the cluster: an ordinary bridge network of the same
// name and subnets, which gives no other addresses than this node's. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/types.h"
#include "overlay/model/network.h"

namespace overlay {

// The names of the devices; a client may have chosen the bridge's.
std::string bridgeName(const Network& network);
std::string tunnelName(const Network& network);
// Whether a device of this name was made for a tunnel of ours.
bool isTunnelName(std::string_view device);
// Returns whether the name is one that bridgeName() generates.
bool isBridgeName(std::string_view device);

// Returns the gateway mode that the client requested for IPv4 (32) or IPv6 (128), or an empty
// string.
std::string gatewayMode(const Network& network, int bits);
// Whether the client requested that other machines can route to containers of this address family.
bool allowsDirectRouting(const Network& network, int bits);

// The engine's firewall backend. With iptables, the engine protects the bridge and droverd adds its
// exceptions to DOCKER-USER. nftables has no such chain, so there the engine must leave the bridge
// unprotected, and only the rules of firewall.h protect it.
enum class EngineFirewall { iptables, nftables };
// Reads it from the response to GET /info.
EngineFirewall engineFirewall(std::string_view info);

// The body of POST /networks/create for the engine of that node, which has a block of it.
std::string partRequest(const Network& network, const cluster::NodeId& node,
                        EngineFirewall firewall);
// Returns the name of a network in the engine's response to GET /networks whose subnet overlaps one
// of this network, or an empty string.
std::string overlappingNetwork(std::string_view list, const Network& network);

}  // namespace overlay
