#pragma once

// Whether two copies of a container can run on one node. Pure.

#include <string>

#include "docker/create_request.h"
#include "labels/policy.h"

namespace rollouts {

// Returns why the container cannot have io.drover.update.order=start-first, with the remedy, or an
// empty string.
std::string whyCannotOverlap(const docker::CreateRequest& request, const labels::Policy& policy,
                             bool hasOverlayNetworks);

// `data` completes "both would write to".
std::string whySharesData(const std::string& data);

// Returns the warning for such a container on a network whose names only the engine resolves.
std::string whyTrafficComesEarly(const std::string& network);

}  // namespace rollouts
