#pragma once

// Reads a mounted file or directory from a Git commit. The functions throw base::ApiError.

#include <string>
#include <vector>

#include "workloads/apps/tools/content_store.h"
#include "workloads/apps/tools/git.h"

namespace apps {

struct GitListing {
  docker::FileTree tree;                // empty if the path does not exist
  std::vector<std::string> submodules;  // which are empty directories in the tree
};

// Follows the links that lead to `path`, and keeps those below it. The chunks go into `store`.
// `commit` must outlive the task.
base::Task<GitListing> listGitPath(base::Loop& loop, GitCommit& commit, std::string path,
                                   ContentStore store);

void refuseLfsPointer(const std::string& path, std::string_view content);

}  // namespace apps
