#include "cluster/neighbors.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/hash.h"

namespace cluster {

std::vector<Receiver> neighborsOf(const NodeId& self, std::vector<Receiver> peers) {
  if (peers.size() <= fullMeshPeers) return peers;
  std::set<NodeId> adjacent;
  for (uint64_t ring = 0; ring < neighborRings; ring++) {
    const uint64_t seed = base::spread(ring), own = base::hashOf(self.text(), seed);
    // The subtraction wraps around, which closes the ring.
    auto distance = [&](const Receiver& peer) { return base::hashOf(peer.id.text(), seed) - own; };
    const auto [next, previous] = std::ranges::minmax_element(peers, {}, distance);
    adjacent.insert({next->id, previous->id});
  }
  std::erase_if(peers, [&](const Receiver& peer) { return !adjacent.contains(peer.id); });
  return peers;
}

bool ComparisonScope::allowsAnyPeer(uint64_t hash, bool isStream) {
  const bool isStable = std::exchange(lastHash_, hash) == hash;
  if ((isStream || !isStable) && ++restricted_ < anyPeerEvery) return false;
  restricted_ = 0;
  return true;
}

}  // namespace cluster
