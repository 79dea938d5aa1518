#pragma once

// The table of the labels of objects other than containers and nodes. Their readers are beside
// those objects.

#include <span>
#include <string_view>

#include "labels/keys.h"

namespace labels {

struct ObjectKey {
  const char* name = nullptr;
  Target target = Target::undeclared;
  const char *object = nullptr, *help = nullptr;
};

std::span<const ObjectKey> objectKeys();
// Returns the row with this name, or nullptr.
const ObjectKey* findObjectKey(std::string_view name);

}  // namespace labels
