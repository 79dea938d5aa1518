#pragma once

// Runs the scheduler on a copy of the cluster, with hosts that do not exist yet or without one that
// does. Pure.

#include "operations/pools/facts.h"
#include "workloads/scheduler/world.h"

namespace pools {

// What the pending tasks need from one pool.
struct Need {
  uint64_t hosts = 0;       // beyond its size
  bool isOverdue = false;   // a task that needs one of them has waited for long enough
  bool wantsBack = false;   // a task fits the node that it is draining
  bool exceedsMax = false;  // a task would fit a host beyond its maximum
  std::string service;      // of the first such task
};

struct Needs {
  std::map<std::string, Need> ofPool;  // by ID
  std::set<std::string> busyNodes;     // that pending tasks are about to use
};
// Instances that are on their way count as capacity, and each task counts for one pool only.
Needs findNeeds(const Pools& pools, const Facts& facts);

// Returns whether the other nodes have room for all of `movers` together.
bool fitsElsewhere(const Facts& facts, const std::string& node, std::vector<labels::Policy> movers);

}  // namespace pools
