#pragma once

// Keeps a Compose project on one node. Compose creates containers one at a time, so droverd cannot
// know that a later one needs a bind mount, a loopback port or another container's namespaces.
// Pure.

#include <string>

#include "labels/policy.h"
#include "workloads/scheduler/world.h"

namespace scheduler {

// Whether a container with these labels is the first of its Compose service and has no label that
// places it.
bool followsProject(const labels::Labels& labels);

// Returns whether a label, a rule in the environment or a service decides where the container runs.
bool isPlacedByRules(const labels::Policy& policy);
bool hasSamePlacementLabels(const labels::Labels& one, const labels::Labels& other);

struct ProjectPlacement {
  std::string preferred;  // the node that ranks first, if it passes the filters; may be empty
  std::string home;       // the node whose directories bind mounts mean; may be empty
  // Compose creates replicas in parallel, so the first one may not have reached the home yet.
  bool awaitsFirstReplica = false;
};
// `asked` is the node that received the request. It is the home of a new project.
ProjectPlacement projectPlacement(const labels::Policy& policy, const World& world,
                                  const std::string& asked);

}  // namespace scheduler
