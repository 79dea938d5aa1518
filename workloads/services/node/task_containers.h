#pragma once

// The calls that make and start the containers of one task on its node: its own, and its sidekicks.

#include <cstdint>
#include <string>

#include "base/task.h"
#include "cluster/catalog/node_client.h"
#include "workloads/orchestrator/create/container_create.h"

namespace services {

// A task for which a node was found; see ContainerCreate::createPlaced.
struct PlacedTask {
  std::string request;  // of its own container (task_request.h)
  labels::Policy policy;
  cluster::Node node;
  scheduler::Scheduler::Reservation reservation;
  std::string auth;
  uint64_t term = 0;
  bool sharesAuth = true;  // also with sidekicks whose images are in other registries
};
// What came of its own container, or of the first one that could not be made.
base::Task<orchestrator::CreateAttempt> createContainers(orchestrator::ContainerCreate& creation,
                                                         PlacedTask task);

// In order, up to the first that fails, whose reply it gives. `container`: the id of its own.
base::Task<catalog::NodeReply> startContainers(catalog::NodeClient nodeClient, cluster::Node node,
                                               std::string request, std::string container);

}  // namespace services
