#pragma once

// What the reader of Portainer's catalogs and the format of its templates share. For source files
// only: it shows RapidJSON's types.

#include <cstdint>
#include <string>

#include "base/json.h"

namespace templates::portainer {

// The file of a version that holds its entry of templates.json.
inline constexpr const char* entryFile = "portainer-template.json";

// The values of an entry's `type`.
inline constexpr uint64_t containerType = 1, swarmType = 2, composeType = 3;

// Returns the path of a stack's Compose file in its repository, or an empty text.
std::string stackFileOf(const rapidjson::Value& entry);

}  // namespace templates::portainer
