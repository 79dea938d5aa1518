#pragma once

// Passes a volume's protection on to a volume of the same name on another node.

#include <string>

#include "docker/create_request.h"
#include "storage/worker/site.h"

namespace storage {

// Creates the volume as the engine would for this request, but with the label io.drover.protected,
// if this node lacks it and another node's is protected by that label, its driver or its options.
// `request` must outlive the task.
base::Task<> inheritProtection(Site& site, const docker::CreateRequest& request, std::string name);

}  // namespace storage
