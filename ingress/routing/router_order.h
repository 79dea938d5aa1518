#pragma once

// The order in which routers are asked. Pure.

#include <vector>

#include "labels/routes.h"

namespace ingress {

// Sorts by priority, and then by name. A default priority is a length, which says little about a
// router with several hosts or a wildcard. A router with our labels and no priority therefore also
// precedes each router without a priority that has a shorter path on its host, or a wildcard for
// it.
void sortByPriority(std::vector<const labels::Router*>& routers);

}  // namespace ingress
