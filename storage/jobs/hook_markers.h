#pragma once

// The files and cluster markers that record the `post` hooks that are owed to containers.

#include <istream>
#include <set>
#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

// The prefix of their names.
inline constexpr const char* hookMarkers = "hooks-";

// One line of a marker.
struct OwedHook {
  std::string node, container;  // IDs
  std::string line() const { return node + " " + container + "\n"; }
};
std::vector<OwedHook> parseOwedHooks(std::istream&& lines);

// Returns the ID of the container that has taken this one's place, or else its own. The next task
// in the same slot takes the place of a task.
std::string replacementOf(const Site& site, const std::string& id);

// The hooks in cluster markers cannot run without a quorum, so they do not count then.
std::set<std::string> containersWithOwedHooks(const Site& site);

}  // namespace storage
