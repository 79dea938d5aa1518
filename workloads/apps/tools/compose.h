#pragma once

// Has Compose parse a project, in a sandbox in which it can read only that project.

#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"
#include "docker/compose_project.h"

namespace apps {

struct LoadedProject {
  std::string json;  // of `docker compose config`
  std::vector<std::string> warnings;
};

// `program` is the setting compose_program, and `project` must outlive the task. Throws
// base::ApiError: 400 with Compose's message, which may quote the files, and 501 without Compose.
base::Task<LoadedProject> loadProject(base::Loop& loop, std::string program, std::string stack,
                                      const docker::ComposeProject& project);

}  // namespace apps
