#pragma once

// Keeps the routes of different stacks apart. Pure.

#include <map>
#include <string>

#include "labels/rule.h"

namespace ingress {

// Takes the labels of services, by ID. Their routes have names without a project, so services of
// several stacks can share one. If two stacks use one name for different requests, both get their
// stack as project, and all their routes are named STACK/NAME.
void separateStackRoutes(std::map<std::string, labels::Labels>& services);

}  // namespace ingress
