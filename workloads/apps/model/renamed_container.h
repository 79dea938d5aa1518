#pragma once

// Finds the labels that stop working when a container gets another name. Pure.

#include <string>

#include "labels/rule.h"

namespace apps {

// Returns the key of a network policy, a route or a hard affinity that matches the container's name
// `before`, but not its name `after`. Returns an empty string if there is none.
std::string labelNeedingName(const labels::Labels& given, const std::string& before,
                             const std::string& after);

}  // namespace apps
