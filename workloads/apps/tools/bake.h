#pragma once

// Runs `docker buildx bake` in the sandbox, against this node's engine. The program can read only
// the checkout, and a directory in memory with the secrets and the registry credentials.

#include <sys/types.h>

#include <functional>
#include <string>

#include "docker/engine.h"
#include "workloads/apps/model/build.h"
#include "workloads/orchestrator/images/base_images.h"

namespace apps {

// Buildx has the engine's socket, so it must not share its user with Git and Compose.
inline constexpr uid_t builderUser = 65531;

// `configured` is the setting buildx_program. Throws base::ApiError with status 501.
std::string findBuildx(std::string configured);

struct BakeRun {
  std::string program, checkout;
  base::milliseconds timeout;
};
// Returns the JSON of --metadata-file. Cancelling the task cancels the build. Throws
// base::ApiError. The references must outlive the task.
base::Task<std::string> bake(docker::Engine& engine, orchestrator::BaseImages& baseImages,
                             const BuildJob& job, BakeRun run, BuildOutput& output);

}  // namespace apps
