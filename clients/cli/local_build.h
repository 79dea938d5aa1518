#pragma once

// Builds the images of a local project in the cluster, with the user's own `docker compose build`.

#include <span>

#include "clients/api/stacks.h"
#include "clients/cli/output.h"
#include "docker/compose_project.h"

namespace cli {

// What Compose needs to see the project as the server does. Paths start at this machine's root.
struct LocalProject {
  docker::Files files;
  Words composeFiles;
  docker::EnvFiles envFiles;
  docker::Variables given, kept;  // of --set, and of earlier deploys, if the files mention them
  Words documents;                // the Compose files, and those that they include or extend
};

// Returns whether any service has the key `build`.
bool mayBuild(const LocalProject& project);

// Shows Compose's output on stderr. Returns the temporary tags, by service. Throws if the build
// fails.
api::TextMap buildLocally(Context& context, const std::string& stack, const LocalProject& project,
                          std::span<const api::PlannedBuild> builds);

}  // namespace cli
