#pragma once

// Finds the name by which a registry has an image, whatever its tag means now.

#include <string>

#include "cluster/records.h"

namespace catalog {

// Returns REPOSITORY@DIGEST for the repository of `image`, or an empty string if the node does not
// know a digest of the image with this ID.
std::string repoDigestOf(const cluster::Records& records, const cluster::NodeId& node,
                         const std::string& imageId, const std::string& image);

}  // namespace catalog
