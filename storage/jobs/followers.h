#pragma once

// Stops containers for a snapshot, a restore or a move, and starts them again.

#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

// Throws base::ApiError unless this node's engine responds.
base::Task<> requireEngine(Site& site);
// Stops those that ran, the last one first.
base::Task<> stopFollowers(Site& site, std::vector<Follower> containers);
// Stops them again, and returns those whose node or engine has not responded.
base::Task<std::vector<Follower>> repeatStops(Site& site, std::vector<Follower> containers);
// Starts those that ran and still exist, and restarts the containers that use their network.
// Leaves those that have failed to start in `containers`, and throws the first error.
base::Task<> startFollowers(Site& site, std::vector<Follower>& containers);
// Starts them likewise, but returns the first error. It throws only if this node's engine does not
// respond; the caller must then keep its record of the containers, and call it again. A stop marker
// takes over the containers that fail on other nodes.
base::Task<std::string> startFollowersOrPostpone(Site& site, std::vector<Follower> containers);

}  // namespace storage
