#pragma once

// Maps Compose's model of a project to networks, secrets, configs and services, with the names and
// labels of `docker stack deploy`. Every key is mapped, causes a warning, or is refused. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "apps/model/specs.h"
#include "docker/compose_project.h"

namespace apps {

struct MappedProject {
  StackSpecs specs;
  std::vector<std::string> warnings;
};

// `json` is the output of `docker compose config --format json --no-path-resolution`. Throws
// base::ApiError with status 400.
MappedProject mapProject(const std::string& stack, std::string_view json,
                         const docker::ComposeProject& project);

// Returns the name under which Compose loads a stack; it allows fewer characters.
std::string projectNameOf(std::string_view stack);

}  // namespace apps
