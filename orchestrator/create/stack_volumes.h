#pragma once

// A stack uses the volumes and directories of the Compose project of the same name. While the stack
// runs, that project must not start a second writer on them.

#include <string>
#include <vector>

#include "catalog/container_index.h"
#include "cluster/nodes.h"
#include "docker/create_request.h"

namespace orchestrator {

// Returns the named volumes that the container mounts with write access.
std::vector<std::string> writableVolumes(const docker::CreateRequest& request);

// Returns the sources of its writable bind mounts, without sockets and the system's directories.
std::vector<std::string> writableDirectories(const docker::CreateRequest& request);

// Returns why the container must not be created or started, or an empty string.
std::string whyNotBesideStack(const docker::CreateRequest& request,
                              const catalog::ContainerIndex& index, const cluster::Nodes& nodes);

}  // namespace orchestrator
