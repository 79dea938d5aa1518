#pragma once

// Keeps a stack from starting beside a Compose project that uses the same data.

#include "apps/model/specs.h"
#include "catalog/container_index.h"
#include "cluster/nodes.h"
#include "services/store/service_directory.h"

namespace apps {

// Throws base::ApiError if `wanted` would begin to write to a volume or a directory that a
// container of a Compose project can write to as well. What the tasks of `live` mount already is
// not checked.
void refuseBesideCompose(const cluster::Nodes& nodes, const catalog::ContainerIndex& index,
                         const std::string& stack, const StackSpecs& wanted,
                         const StackSpecs& live);

// Names a service of another stack with the short name and the image of one in `wanted`, as from
// the same file, if that one would begin to write to its data. Otherwise it returns an empty
// string.
std::string whyTwinWrites(const std::string& stack, const StackSpecs& wanted,
                          const StackSpecs& live, const services::ServiceDirectory& directory);

}  // namespace apps
