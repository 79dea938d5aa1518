#pragma once

// A network of the cluster, which containers of any node can be on. It is an object of the cluster
// as a whole (cluster/object_service.h) under the key network/<id>; this is its value, as JSON. A
// value; pure.
//
// Its addresses are in blocks, each of which is one node's: that node alone gives them to
// containers, and needs to ask nobody. A node takes a block when it needs one, by an edit. An
// address that a container asks for by itself is noted as its node's, wherever it lies. Virtual
// ones, which no container has, are in blocks that are nobody's.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/object_kind.h"
#include "cluster/types.h"
#include "overlay/model/address.h"

namespace overlay {

// The name of the one that containers can be on without naming any.
inline constexpr std::string_view defaultNetwork = "cluster";
// Of a container: which service it is a task of.
inline constexpr std::string_view serviceLabel = "com.docker.swarm.service.id";

// One element of IPAM.Config.
struct Pool {
  Subnet subnet;
  Address gateway;
  std::optional<Subnet> range;               // of those that containers get without asking
  std::map<std::string, Address> auxiliary;  // which no container gets
  bool operator==(const Pool&) const = default;
};

struct Network {
  std::string id;  // 64 hexadecimal digits, as engines have them
  std::string name;

  // ---- as the client asked for it, and is shown it
  std::string created;  // RFC 3339
  std::string driver = "bridge";
  std::string scope = "local";
  bool ipv4 = true;  // false only in a request; see whyNotSpanning()
  bool ipv6 = false;
  bool internal = false;
  bool attachable = false;
  bool ingress =
      false;  // never true for a network object; see workloads/services/store/swarm_networks.h
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> options;
  std::map<std::string, std::string> ipamOptions;
  std::vector<Pool> pools;    // IPv4 first; one of each kind at most
  bool listsV6First = false;  // the client requested only an IPv6 subnet

  // ---- how it spans
  cluster::NodeId maker;  // the node that was asked for it
  uint32_t vni = 0;       // of its VXLAN
  uint32_t mtu = 0;       // of its containers
  bool encrypted = true;
  int blockBits = 0;                           // a block has 2^blockBits addresses
  std::map<uint32_t, cluster::NodeId> blocks;  // by the block's number
  std::map<Address, cluster::NodeId> fixed;    // asked for by containers of these nodes
  // Services that are reached at one address, by their ids, and who passes that on: hosts, each
  // with the address from which it does so.
  std::map<std::string, Address, std::less<>> virtualIps;
  std::map<cluster::NodeId, Address> hostIps;

  const Pool* pool(int bits) const;
  // The node that gives this address to containers, or whose container has asked for it; nothing if
  // there is none.
  std::optional<cluster::NodeId> ownerOf(const Address& address) const;
  // Whether it is a service's, or one by which a host passes on what services are asked. That of
  // another host gives way to a container that asks for it.
  bool isVirtual(const Address& address) const;
  // The IPv6 address that goes with a virtual one of IPv4; nothing if the network has none.
  std::optional<Address> virtualV6(const Address& v4) const;
  // Returns the IPv6 address that has the same place in its subnet.
  std::optional<Address> v6Beside(const Address& v4) const;
  bool operator==(const Network&) const = default;
};

std::string encode(const Network& network);
// Nothing for what is no such value.
std::optional<Network> decodeNetwork(std::string_view id, std::string_view value);

inline constexpr catalog::ObjectKind<Network> networkKind{
    "network/",
    [](std::string_view id, const auto& stored) { return decodeNetwork(id, stored.value); },
    encode};

// As an engine shows it, with `containers` (JSON) as its Containers; and with the nodes that have a
// part of it as its Peers (JSON), as engines show those of an overlay, unless that is empty.
std::string shown(const Network& network, std::string_view containers, std::string_view peers = {});

}  // namespace overlay
