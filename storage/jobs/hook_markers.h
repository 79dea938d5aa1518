#pragma once

// The files and cluster markers that record the `post` hooks that are owed to containers.

#include <set>
#include <string>

#include "storage/worker/site.h"

namespace storage {

// The prefix of their names.
inline constexpr const char* hookMarkers = "hooks-";

// Returns the ID of the container that has taken this one's place, or else its own. The next task
// in the same slot takes the place of a task.
std::string replacementOf(const Site& site, const std::string& id);

// The hooks in cluster markers cannot run without a quorum, so they do not count then.
std::set<std::string> containersWithOwedHooks(const Site& site);

}  // namespace storage
