#pragma once

// Reads the label with which an admin keeps non-admins from an object.

#include "base/json.h"
#include "labels/quantity.h"
#include "labels/text.h"

namespace labels {

inline constexpr const char* protectedLabel = "io.drover.protected";

// `object` has the member Labels.
inline bool hasProtectedLabel(const rapidjson::Value& object) {
  return parseBoolean(trimmed(base::text(base::child(object, "Labels"), protectedLabel))) == true;
}

// Returns an error if the object's author meant the label, but it would not protect, because its
// name is misspelled or it has no value. Otherwise, returns an empty string.
std::string protectedLabelError(const rapidjson::Value& object);

}  // namespace labels
