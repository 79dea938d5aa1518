#pragma once

// Finds the changes of a container that would have no effect, or that would hide its data. Pure.
// `container` and `image` are inspections.

#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "clients/api/common.h"

namespace rollouts {

// Returns why one of the changes cannot be made, or an empty string.
std::string whyIneffective(const rapidjson::Value& changes, const api::MapChanges& variables,
                           std::string_view spec, const rapidjson::Value& container,
                           const rapidjson::Value& image);

// Returns a warning if variables are removed that the image sets too, or an empty string.
std::string inheritedVariableWarning(const api::MapChanges& variables,
                                     const rapidjson::Value& image);

// `spec` is the edited one in these two.

// Returns why the engine would put a new, empty volume in the place of a mount, or an empty string.
std::string whyStartsEmpty(const rapidjson::Value& container, std::string_view spec);
// Returns a warning for each volume and directory of the container that the spec does not mount.
std::vector<std::string> detachedMountWarnings(const rapidjson::Value& container,
                                               std::string_view spec);

}  // namespace rollouts
