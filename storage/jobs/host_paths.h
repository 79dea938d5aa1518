#pragma once

// Looks at directories of this host. droverd's own view of the file system may differ from the
// engine's, so a helper container resolves the paths.

#include <map>
#include <set>
#include <string>

#include "storage/model/target.h"
#include "storage/worker/site.h"

namespace storage {

struct LocatedPath {
  HostDirectory directory;
  bool exists = false, isDirectory = false, isEmpty = false;
  uint64_t identity = 0;
  // Why it can have no snapshots, as a sentence. A missing path is not refused.
  std::string refusal = {};
};
// Throws base::ApiError for a path that is not absolute.
base::Task<LocatedPath> locatePath(Site& site, std::string path);
// Returns each path without its links. One that cannot be examined stands for itself.
base::Task<std::map<std::string, std::string>> realPathsOf(Site& site, std::set<std::string> paths);
// Creates the directory if it is missing. Throws base::ApiError with its refusal.
base::Task<> createDirectory(Site& site, LocatedPath located);

// Returns NODE:PATH for this node.
std::string directoryName(const Site& site, const std::string& path);

// Where the path of a protected directory leads now.
struct PathCheck {
  std::string loss;  // why that is not where its data was, as in Loss::reason
  uint64_t identity = 0;
};
base::Task<PathCheck> checkPath(Site& site, Volume volume);

// Gives a directory that is missing an empty one, for a restore. Throws base::ApiError if the path
// now leads to another place or another disk.
base::Task<> provideDirectory(Site& site, Volume volume);
// Records where the path leads now. Only `mayFollowLinks` accepts another real path.
base::Task<> acceptPath(Site& site, Volume volume, bool mayFollowLinks);
// Returns the argument of drover-volume that names what a restore leaves alone. Throws unless
// `writer` has mounted the protected directory itself.
base::Task<std::string> sparedByRestore(Site& site, Volume volume, Worker writer);
// Whether the reason of a loss says that the path is on another file system.
bool isUnmounted(const std::string& lossReason);
// A restore of such a directory would roll back the backups of all volumes.
bool overlapsTarget(const HostDirectory& directory, const Target& target);

}  // namespace storage
