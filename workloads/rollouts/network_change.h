#pragma once

// Finds an edit after which a container's networks cannot carry its published ports or its routes.

#include <string>

#include "cluster/catalog/context.h"

namespace rollouts {

// Returns why the spec `after` would, or an empty string. `node` has the container. `c` must
// outlive the task.
base::Task<std::string> whyCutOff(catalog::Context& c, cluster::Node node, std::string before,
                                  std::string after);

}  // namespace rollouts
