#pragma once

// Lets one snapshot at a time use the hooks of a container. Otherwise the `post` of one snapshot
// would undo the `pre` of another, which can be on another node, or retry an interrupted one.

#include <string>

#include "storage/worker/site.h"

namespace storage {

// The prefix of the files and cluster markers that record the `post` hooks that are owed.
inline constexpr const char* hookMarkers = "hooks-";

// Returns the ID of the container that has taken this one's place, or else its own. The next task
// in the same slot takes the place of a task.
std::string replacementOf(const Site& site, const std::string& id);

}  // namespace storage
