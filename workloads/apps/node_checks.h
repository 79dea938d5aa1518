#pragma once

// Finds the nodes that would not follow the change of a service.

#include <string>

#include "workloads/apps/model/plan.h"
#include "workloads/apps/stacks.h"

namespace apps {

// Adds to the plan's warnings, or to its reasons for --force. `spec` is the service's new one, and
// `running` is null for a new service.
void checkNodesFollow(const Site& site, const Change& change, const std::string& spec,
                      const services::Service* running, Plan& plan);

}  // namespace apps
