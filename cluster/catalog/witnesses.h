#pragma once

// Makes records survive the loss of a few nodes, at a cost that does not grow with the cluster.

#include <vector>

#include "cluster/catalog/node_client.h"

namespace catalog {

constexpr size_t maxWitnesses = 16;

// Returns the other live nodes that are next in line to lead. `nodes` is ordered by ID.
inline std::vector<cluster::Node> witnessesAmong(std::vector<cluster::Node> nodes) {
  std::erase_if(nodes, [](const cluster::Node& each) { return each.self || !each.up; });
  if (nodes.size() > maxWitnesses) nodes.resize(maxWitnesses);
  return nodes;
}

// Like ObjectStore::awaitRecordPropagation(), but waits only for the witnesses. Defined in
// object_propagation.cc.
base::Task<> awaitWitnesses(docker::Engine& engine, const cluster::Nodes& nodes,
                            const cluster::Causality& causality);

}  // namespace catalog
