#pragma once

// Which node sends an image to a node that lacks it. Pure.

#include <optional>
#include <string_view>
#include <vector>

#include "cluster/catalog/locator.h"
#include "cluster/nodes.h"

namespace orchestrator {

// Returns a holder whose variant is for `platform`, or for the platform of `target` if `platform`
// is empty. Without such a holder the result is empty and the image has to be pulled.
std::optional<cluster::Node> chooseImageSource(const catalog::Locator::Holders& holders,
                                               const std::vector<cluster::NodeView>& nodes,
                                               const cluster::NodeId& target,
                                               std::string_view platform);

}  // namespace orchestrator
