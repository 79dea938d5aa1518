#pragma once

// An engine that restarts also starts the stopped containers whose restart policy is "always". A
// container that was stopped for its successor on the same node would then run beside it, on the
// same volumes. It has the policy "unless-stopped" for that time.

#include <string>

#include "base/status.h"
#include "cluster/catalog/node_client.h"

namespace orchestrator {

// Both do nothing for a container that has another policy, or that is gone.
base::Task<base::Status> preventRevival(catalog::NodeClient client, cluster::Node node,
                                        std::string container, bool& hadAlways);
// Without `hadAlways`, the successor tells the original policy, so call this before it is removed.
base::Task<base::Status> restoreRevival(catalog::NodeClient client, cluster::Node node,
                                        std::string container, std::string successor,
                                        bool hadAlways = false);

}  // namespace orchestrator
