#pragma once

// Containers that can only leave their node together: one that uses the namespaces, the volumes or
// a link of another one, and a service with its sidekicks.

#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/records.h"
#include "workloads/scheduler/scheduler.h"

namespace orchestrator {

// Ids of containers. Each comes after those that it uses.
using Unit = std::vector<std::string>;

// What ties a container to others, by their ids.
struct Ties {
  std::string container;
  std::vector<std::string> uses = {};
  std::vector<std::string> sidekicks = {};  // also the one whose sidekick it is
};

// Each container of `all` is in exactly one, be it alone. Ties to others than these do not count.
// Where use does not decide, the order is that of `all`. Pure.
std::vector<Unit> unitsOf(const std::vector<Ties>& all);

// Those of a node, as far as records tell; a service comes before sidekicks that it does not use.
// Parses every spec of that node.
std::vector<Unit> unitsOn(const cluster::NodeId& node, const catalog::ContainerIndex& index,
                          const cluster::Records& records, const scheduler::Scheduler& scheduler);

}  // namespace orchestrator
