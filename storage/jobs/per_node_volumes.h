#pragma once

// A task's volume has the label io.drover.per-node if it mounts a device, or if its service had
// several replicas when the engine created it. Labels cannot change, so such a volume may hold the
// only copy of an application's data.

#include <string>

#include "storage/worker/site.h"

namespace storage {

// Returns whether this node's per-node volume gets the policy in its own storage labels and those
// of its container.
bool perNodeVolumeTakesPolicy(const Site& site, const std::string& name, const labels::Labels& own,
                              const labels::Labels& ofContainer);

}  // namespace storage
