#pragma once

// Finds the name by which a registry has the image of a container, whatever its tag means now.

#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/records.h"

namespace catalog {

// Returns REPOSITORY@DIGEST for the repository of `image`, or an empty string if the container's
// node does not know a digest.
std::string repoDigestOf(const cluster::Records& records,
                         const ContainerIndex::Container& container, const std::string& image);

}  // namespace catalog
