#pragma once

// Starts the containers that a snapshot, a restore or a move has stopped.

#include <vector>

#include "storage/worker/site.h"

namespace storage {

// Starts those that ran and still exist, and restarts the containers that use their network.
base::Task<> startFollowers(Site& site, std::vector<Follower> containers);

}  // namespace storage
