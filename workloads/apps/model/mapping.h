#pragma once

// Maps Compose's model of a project to networks, secrets, configs and services, with the names and
// labels of `docker stack deploy`. Every key is mapped, causes a warning, or is refused. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "docker/compose_project.h"
#include "workloads/apps/model/mounted_paths.h"
#include "workloads/apps/model/specs.h"

namespace apps {

struct MappedProject {
  StackSpecs specs;
  std::vector<std::string> warnings;
  docker::Objects trees;  // the texts of those that the specs name
};

// `json` is the output of `docker compose config --format json --no-path-resolution`.
JsonEdit modelOf(std::string_view json);

// `paths` are those of the model, after layOut(). Throws base::ApiError with status 400.
MappedProject mapProject(const std::string& stack, const Json& model,
                         const docker::ComposeProject& project, const MountedPaths& paths);

}  // namespace apps
