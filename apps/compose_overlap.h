#pragma once

// Keeps a stack from starting beside a Compose project that uses the same data.

#include "apps/model/plan.h"
#include "apps/model/specs.h"
#include "catalog/container_index.h"
#include "cluster/nodes.h"
#include "services/store/service_directory.h"

namespace apps {

// Throws base::ApiError if `wanted` would begin to write to a volume or a directory that a
// container of a Compose project can write to as well. What the tasks of `live` mount already is
// checked only against running containers of the same service.
void refuseBesideCompose(const cluster::Nodes& nodes, const catalog::ContainerIndex& index,
                         const std::string& stack, const StackSpecs& wanted,
                         const StackSpecs& live);

// Looks for services of other stacks with the short name and the image of one in `wanted`, as from
// the same file. Beginning to write to the volume or the database directory of such a service needs
// --force, and to another directory draws a warning.
void checkTwinWriters(const StackSpecs& wanted, const services::ServiceDirectory& directory,
                      Plan& plan);

}  // namespace apps
