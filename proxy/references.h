#pragma once

// Generates the tables of routes, metrics and events in docs/reference (contrib/gen-reference).

#include <string>

namespace proxy {

std::string openApiReference();
std::string routeReference();
std::string metricReference();
std::string eventReference();

}  // namespace proxy
