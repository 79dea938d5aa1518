#pragma once

// Checks the user of a task's container, which the engine looks up only when the container starts.

#include <string>

#include "base/status.h"
#include "base/task.h"
#include "cluster/catalog/node_client.h"

namespace services {

// Fails if `user`, in the form USER[:GROUP], has a name that the created container does not know.
// If the container's files cannot be read, it succeeds and leaves the decision to the engine.
base::Task<base::Status> checkUser(catalog::NodeClient client, cluster::Node node,
                                   std::string container, std::string user);

}  // namespace services
