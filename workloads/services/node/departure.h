#pragma once

// What a node removes from its engine when it leaves the cluster, as swarm mode does.

#include "base/log.h"
#include "base/task.h"
#include "cluster/catalog/node_client.h"

namespace services {

// Stops and removes the containers of tasks, and then removes the parts of cluster networks. Named
// volumes, plain containers and the networks that those use stay. Logs what it cannot remove. `log`
// must outlive the task.
base::Task<> removeTasksAndNetworks(catalog::NodeClient nodeClient, base::Log& log);

}  // namespace services
