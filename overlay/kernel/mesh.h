#pragma once

// The mesh that the traffic between hosts goes through: WireGuard, in which every node has an
// address that follows from the cluster's id and its own, so that nobody has to give it out. Where
// nothing is to be encrypted, a VXLAN device of the same name and addresses. The keys are made on
// their nodes; public ones travel as records. Values; pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/record_kind.h"
#include "cluster/secret.h"
#include "cluster/types.h"
#include "overlay/model/address.h"

namespace overlay {

constexpr const char* meshDevice = "drv-wg";
constexpr uint32_t openMeshVni = 1;  // far from those of networks
// Every node's part of it.
constexpr int meshPrefix = 64;

// A unique local address (RFC 4193): 40 bits of the cluster's, 64 of the node's.
Address meshAddress(std::string_view clusterId, const cluster::NodeId& node);

// Each node has an address of IPv4, too, at which the others reach its published ports. These are
// link-local ones (RFC 3927), which no other network of the host has, and so few that two nodes may
// want the same: `attempt` counts from 0 those that another node has already.
constexpr Subnet meshSubnetV4{{32, 0xa9fec000}, 18};
Address meshAddressV4(std::string_view clusterId, const cluster::NodeId& node, int attempt);

// What a packet grows by on its way, in bytes.
constexpr uint32_t vxlanOverhead = 50;        // in IPv4
constexpr uint32_t vxlanOverheadV6 = 70;      // in IPv6
constexpr uint32_t wireguardOverhead = 60;    // in IPv4
constexpr uint32_t wireguardOverheadV6 = 80;  // in IPv6
// Of containers, and of the mesh's device, where hosts reach each other with packets of `path`.
uint32_t containerMtu(uint32_t path, bool encrypted, bool overV6);
uint32_t meshMtu(uint32_t path, bool overV6);
// A device with IPv6 needs this MTU (RFC 8200, section 5). On a narrower path, the kernel fragments
// the outer packets.
constexpr uint32_t leastMtuOfV6 = 1280;

// What other nodes need to forward connections to a node without source NAT (client_tunnel.h).
struct ClientFacts {
  bool hasTunnel = false;
  std::set<Address> addresses = {};  // of the host, which cannot be the source of such a connection
  std::vector<Subnet> bridges = {};  // of the networks that only its engine has
  bool operator==(const ClientFacts&) const = default;
};

// A node's record mesh/self.
struct MeshFacts {
  std::string publicKey;      // base64, as wg(8) writes keys; empty: it has none
  std::string nextPublicKey;  // which it will use soon; may be empty
  uint16_t port = 0;          // UDP
  uint32_t mtu = 0;           // of its way to the others
  struct Route {
    Subnet to;
    std::string interface;
    bool operator==(const Route&) const = default;
  };
  std::vector<Route> routes;  // what it reaches otherwise, where no network can be
  // Its address of IPv4 in the mesh; nothing for who has none.
  std::optional<Address> addressV4 = {};
  // Networks that it has on its engine, by their ids: those alone whose name another one has, too.
  std::vector<std::string> parts = {};
  // Where it receives container traffic, if not at its advertised address.
  std::optional<Address> dataPath = {};
  ClientFacts clients = {};
  bool acceptsRouted = false;  // see routed_path.h
  bool operator==(const MeshFacts&) const = default;
};
std::string encode(const MeshFacts& facts);
std::optional<MeshFacts> decodeMeshFacts(std::string_view record);
inline constexpr catalog::RecordKind<MeshFacts> meshKind{
    "mesh/", catalog::decodeNamed<MeshFacts, decodeMeshFacts>};
constexpr const char* meshRecord = "mesh/self";

struct MeshPeer {
  std::string publicKey;
  std::string endpoint;  // "10.0.0.2:7948"
  // In the mesh; none for a key that is not used yet: who knows it answers it at once.
  std::set<Subnet> addresses;
  bool operator==(const MeshPeer&) const = default;
};
// What this host's WireGuard device is to have.
struct MeshConfig {
  std::string privateKey;
  uint16_t port = 0;
  std::vector<MeshPeer> peers;
  bool operator==(const MeshConfig&) const = default;
};

// A new key, and the public one of it; both as wg(8) writes them. Throws std::runtime_error for
// what is no key.
cluster::Secret makeMeshKey();
std::string publicKeyOf(const cluster::Secret& privateKey);

// What `wg show DEVICE dump` tells of a peer.
struct MeshPeerState {
  int64_t handshake = 0;  // seconds since 1970; 0: never
  uint64_t received = 0, sent = 0;
  std::string endpoint;
  std::set<Subnet> addresses;
};
struct MeshState {
  std::string publicKey;
  uint16_t port = 0;
  std::map<std::string, MeshPeerState> peers;  // by public key
};
MeshState readMeshDump(std::string_view dump);

// What a device has to be told. Not what it has already: wireguard-go opens its socket anew even
// for the same port, and loses what comes in meanwhile.
struct MeshChange {
  std::vector<std::string> lost;  // public keys of peers
  std::string config;             // for `wg addconf`; secret, and empty if there is nothing to tell
};
MeshChange changeBetween(const MeshState& present, const MeshConfig& wanted);

}  // namespace overlay
