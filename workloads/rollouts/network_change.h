#pragma once

// Finds an edit of a container's networks that would cut off its published ports or its routes.

#include <string>

#include "cluster/catalog/context.h"

namespace rollouts {

// Returns why the spec `after` would, or an empty string. `node` has the container. `c` must
// outlive the task.
base::Task<std::string> whyCutOff(catalog::Context& c, cluster::Node node, std::string before,
                                  std::string after);

}  // namespace rollouts
