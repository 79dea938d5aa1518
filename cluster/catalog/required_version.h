#pragma once

// The one check for a cluster with nodes of two releases (docs/design/formats.md). A feature does
// not call it, but sets ApiRoute::wireVersion.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cluster/nodes.h"

namespace catalog {

// Returns an error that starts with `subject` and names the nodes with a lower wire version, or an
// empty string if there are none.
std::string whyUpgradeIsNeeded(std::string_view subject, uint32_t wireVersion,
                               std::span<const cluster::Node> nodes);

}  // namespace catalog
