#pragma once

// Finds a route for all hosts through which clients would avoid the access control of another route
// of the same container, or whose own access control misses that route. Internal to routes.cc.

#include <string>
#include <vector>

#include "labels/routes.h"

namespace labels {

// Returns why each such route is refused. A port of 0 may be any port.
std::vector<std::string> describeBypasses(const Routes& routes);

}  // namespace labels
