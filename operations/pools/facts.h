#pragma once

// What the planner knows about the cluster. Values.

#include <functional>
#include <optional>
#include <set>

#include "labels/policy.h"
#include "operations/pools/pool.h"
#include "workloads/scheduler/facts.h"

namespace pools {

// Percentages of a node that its containers use.
struct Use {
  uint64_t cpu = 0, memory = 0;
};

struct NodeFacts {
  scheduler::Node node;
  bool isUp = true;
  std::string instance = {};    // whose join token it used
  std::optional<Use> use = {};  // empty if it is not measured
};

// The tasks of one service for which the scheduler has found no node, and that no volume pins.
struct Demand {
  std::string service;
  labels::Policy policy;
  std::vector<int64_t> pendingSince;  // for each task
};

struct Contents {
  std::string pin;                     // why deleting the node would lose something
  std::vector<labels::Policy> movers;  // of what must move to other nodes
  bool hasContainers = false;          // some of those are not tasks
  std::string awaited;                 // a service whose replacement task does not run yet
};

// The external DNS zones that publish the addresses of nodes.
struct Dns {
  int64_t ttl = 0;               // seconds for which clients may still use a drained node
  std::string failingZone = {};  // a zone from which a drained node cannot be withdrawn now
};

struct Facts {
  int64_t now = 0;
  std::string self;
  std::map<std::string, NodeFacts> nodes;  // of this environment, by ID
  uint64_t members = 0, liveMembers = 0;   // of the whole cluster
  std::vector<const scheduler::Container*> containers;
  std::vector<Demand> demands;
  std::vector<labels::Policy> globals;  // what each new node will run, if it fits there
  double overcommit = 0;
  std::set<std::string> terminated;  // instances, as their provider has confirmed
  Dns dns;
  // It is costly, so only nodes that might be removed are examined. `drainedSince` is 0 for a node
  // that is not draining.
  std::function<Contents(const std::string& node, int64_t drainedSince)> contentsOf;

  // Returns nullptr unless the instance has a node in this environment.
  const NodeFacts* nodeOf(const Instance& instance) const {
    const auto found = nodes.find(instance.node);
    return found == nodes.end() ? nullptr : &found->second;
  }
  // Whether a quorum remains without one of the live nodes.
  bool canSpareNode() const { return 2 * liveMembers > members + 1; }
};

}  // namespace pools
