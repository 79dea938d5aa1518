#pragma once

// The names that mean something to droverd.

#include <string_view>

#include "base/status.h"
#include "catalog/moving_name.h"
#include "docker/internal_objects.h"

namespace orchestrator {

// No client can use a name of drover's own, because that would hide the object from all lists.
inline base::Status checkUnreserved(std::string_view name) {
  if (!docker::isInternalName(name)) return {};
  return {400, "names that start with drover.storage. are reserved for drover's own use"};
}

// A container with the name of a successor would replace the container that the name refers to.
inline base::Status checkNameOfMember(std::string_view name) {
  if (!catalog::parseMovingName(name)) return {};
  return {403,
          "names of the form NAME.moving.ID are reserved for containers that drover moves; use "
          "another name"};
}

}  // namespace orchestrator
