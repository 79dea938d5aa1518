#pragma once

// The peers with which a node routinely exchanges records and objects. An exchange needs a TLS
// connection in each direction, so random partners would connect every node to every other.
//
// The live nodes are ordered on several rings by a hash of their IDs, and a node's neighbors are
// the adjacent nodes on each ring. The relation is symmetric and connects all nodes, and a join or
// a failure changes only the neighbors of the adjacent nodes.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "cluster/network.h"

namespace cluster {

// Up to this many peers, all of them are neighbors.
constexpr size_t fullMeshPeers = 16;
constexpr size_t neighborRings = 4;

// `peers` are the live nodes other than `self`. Their order does not affect which are chosen.
std::vector<Receiver> neighborsOf(const NodeId& self, std::vector<Receiver> peers);

// Decides whether a periodic comparison of hashes goes to a neighbor or to any peer. A datagram
// with a stable hash rarely leads to a connection, so it may go anywhere. Some others do too, in
// case this node cannot reach its neighbors.
class ComparisonScope {
 public:
  static constexpr int anyPeerEvery = 30;

  // Call once for each comparison, with the hash that it sends.
  bool allowsAnyPeer(uint64_t hash, bool isStream);

 private:
  uint64_t lastHash_ = 0;
  int restricted_ = 0;  // consecutive comparisons with neighbors
};

}  // namespace cluster
