#pragma once

// Writes a JSON value as YAML in block style. Pure.

#include <string>

#include "base/json.h"

namespace base {

// A string is quoted wherever a reader could take it for another type.
std::string toYaml(const rapidjson::Value& json);

}  // namespace base
