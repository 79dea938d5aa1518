#pragma once

// Stops containers for a snapshot, a restore or a move, and starts them again.

#include <vector>

#include "storage/worker/site.h"

namespace storage {

// Stops those that ran, the last one first.
base::Task<> stopFollowers(Site& site, std::vector<Follower> containers);
// Starts those that ran and still exist, and restarts the containers that use their network.
base::Task<> startFollowers(Site& site, std::vector<Follower> containers);

}  // namespace storage
