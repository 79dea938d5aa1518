#pragma once

// Examines a path of the host, in a worker that has the host's whole file system mounted.

#include <set>
#include <string>

#include "storage/replication/channel.h"

namespace replication {

// Returns them relative to `root`, and that itself as an empty string.
std::set<std::string> mountPointsBelow(const std::string& root);

// Resolves `path` as the host would, with `root` as its root directory, and reports "located". It
// writes these paths of the host to the output, each followed by a null byte: the path without
// links, the mount point that holds it, and the mount points below it. For a path that does not
// exist, they are those that it would have.
void locate(const Channel& channel, const std::string& root, const std::string& path);

// Creates the directory and its parents. `path` must contain no link.
void createBelow(const std::string& root, const std::string& path);

}  // namespace replication
