#pragma once

// Warns an admin whose protected container joins a namespace of an unprotected one. Protecting that
// one in turn would not help, because it may already run a member's program.

#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/restrictions.h"
#include "docker/create_request.h"

namespace proxy {

// The arguments must outlive the task.
base::Task<std::vector<std::string>> joinedNamespaceWarnings(
    const catalog::Restrictions& restrictions, const catalog::ContainerIndex& index,
    const docker::CreateRequest& request);

}  // namespace proxy
