#pragma once

// Generates the tables of routes, metrics and events in docs/reference (contrib/gen-reference).

#include <string>

namespace proxy {

// Throws std::logic_error if a route of drover's own has no description.
std::string routeReference();
std::string metricReference();
std::string eventReference();

}  // namespace proxy
