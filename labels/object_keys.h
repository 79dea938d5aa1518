#pragma once

// The table of the labels of objects other than containers and nodes. Their readers are beside
// those objects.

#include <span>

namespace labels {

struct ObjectKey {
  const char *name, *object, *help;
};

std::span<const ObjectKey> objectKeys();

}  // namespace labels
