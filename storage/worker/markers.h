#pragma once

// Files in the state directory that record what has to be undone, such as a pause, in case droverd
// ends before it has done that.

#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"

namespace storage {

// Returns an unused path whose name starts with `prefix`.
std::string newMarker(const std::string& directory, const std::string& prefix);
base::Task<> writeMarker(base::Loop& loop, std::string path, std::string content);
// Returns the paths of the markers with this prefix that are not in use.
std::vector<std::string> leftMarkers(const std::string& directory, const std::string& prefix,
                                     const std::set<std::string>& inUse);

}  // namespace storage
