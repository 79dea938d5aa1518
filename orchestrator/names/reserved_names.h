#pragma once

// Clients cannot give an object a name of drover's own, because that would hide it from all lists.

#include <string_view>

#include "base/status.h"
#include "docker/internal_objects.h"

namespace orchestrator {

inline base::Status checkUnreserved(std::string_view name) {
  if (!docker::isInternalName(name)) return {};
  return {400, "names that start with drover.storage. are reserved for drover's own use"};
}

}  // namespace orchestrator
