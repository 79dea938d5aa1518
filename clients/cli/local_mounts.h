#pragma once

// Sends the files of a project's relative bind mounts to droverd, as far as it does not have them.

#include <string>
#include <vector>

#include "clients/api/stacks.h"
#include "clients/cli/output.h"

namespace cli {

// Returns the absolute paths of the option --exclude.
Words excludedPaths(const Context& context);
// Returns whether an absolute path is one of those, or is below one.
bool isExcluded(const std::string& path, const Words& excluded);

// Sends the files, and sets the mounts of `deploy`. `directory` is the project's, and `paths` are
// those that its Compose files mount; all are absolute. No other file is read, whatever the server
// asks for.
void addLocalMounts(Context& context, const std::string& stack, const std::string& directory,
                    const std::vector<std::string>& paths, api::Deploy& deploy);

}  // namespace cli
