#pragma once

// An engine applies a mount's volume options only when it creates the volume. This finds the
// existing volumes for which a service requests another driver, other options or other storage
// labels, and the devices that its own storage labels do not protect.

#include <string>
#include <vector>

#include "base/task.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "workloads/services/spec/spec.h"

namespace services {

// Returns one warning for each such volume of the ServiceSpec `spec`. A warning names the nodes,
// and never the options, which may contain a password. `locator` must outlive the task.
base::Task<std::vector<std::string>> volumeOptionWarnings(const ServiceSpec& spec,
                                                          catalog::Locator& locator,
                                                          catalog::NodeClient nodeClient);

}  // namespace services
