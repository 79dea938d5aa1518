#pragma once

// Passes the label io.drover.protected on to a volume of the same name on another node.

#include <string>

#include "docker/create_request.h"
#include "storage/worker/site.h"

namespace storage {

// Creates the volume as the engine would for this request, but with the label, if this node lacks
// it and another node has it with the label. `request` must outlive the task.
base::Task<> inheritProtection(Site& site, const docker::CreateRequest& request, std::string name);

}  // namespace storage
