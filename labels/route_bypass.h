#pragma once

// Finds a route for all hosts through which clients would avoid the access control of another route
// of the same container, or whose own access control misses that route. Internal to routes.cc.

#include <string>

#include "labels/routes.h"

namespace labels {

// Returns why such a route is refused, or an empty string. A port of 0 may be any port.
std::string describeBypass(const Routes& routes);

}  // namespace labels
