#pragma once

// The names that mean something to droverd.

#include <string_view>

#include "base/status.h"
#include "docker/internal_objects.h"

namespace orchestrator {

// No client can use a name of drover's own, because that would hide the object from all lists.
inline base::Status checkUnreserved(std::string_view name) {
  if (!docker::isInternalName(name)) return {};
  return {400, "names that start with drover.storage. are reserved for drover's own use"};
}

// Refuses the names by which droverd finds containers of its own. A successor would replace the
// container that its name refers to, and a sidekick would become part of a task.
base::Status checkNameOfMember(std::string_view name);

}  // namespace orchestrator
