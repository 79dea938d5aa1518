#pragma once

// Writes the files of a Git commit that a build reads. Git itself writes none, so no attribute or
// filter has an effect.

#include <memory>
#include <string>
#include <vector>

#include "base/sandbox.h"
#include "workloads/apps/tools/git.h"

namespace apps {

// Returns the files and links at or below `roots`. Throws base::ApiError if they exceed 1 GiB, or
// include a submodule.
std::vector<std::string> contextFiles(const GitCommit& commit,
                                      const std::vector<std::string>& roots);

// `commit` must outlive the task. Throws base::ApiError, also for a file in Git LFS.
base::Task<> checkOut(base::Loop& loop, GitCommit& commit, std::vector<std::string> roots,
                      std::shared_ptr<const base::SandboxDirectory> directory);

}  // namespace apps
