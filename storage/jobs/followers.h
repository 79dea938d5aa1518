#pragma once

// Stops containers for a snapshot, a restore or a move, and starts them again.

#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

// The end of an error about a container that a stop marker has taken over.
inline constexpr const char* startIsRepeated = "; drover repeats the start on that node";

// Throws base::ApiError unless this node's engine responds.
base::Task<> requireEngine(Site& site);
// Stops those that ran, the last one first.
base::Task<> stopFollowers(Site& site, std::vector<Follower> containers);
// Stops them again, and returns those whose node or engine has not responded.
base::Task<std::vector<Follower>> repeatStops(Site& site, std::vector<Follower> containers);
// Repeats the stops on other nodes. Moves the containers whose node or engine has not responded
// from `containers` to a stop marker, and returns an error that says so.
base::Task<std::string> finishRemoteStops(Site& site, std::vector<Follower>& containers);
// Returns the ID of the container that has replaced this one, as after the loss of its node, or
// else the ID itself.
std::string currentIdOf(const Site& site, std::string id);
// Returns the container's name, or its short ID if there is no record of it.
std::string nameOfContainer(const Site& site, const std::string& id);
// Starts those that ran, or their successors, and restarts the containers that use their network.
// Leaves those that have failed to start in `containers`, and throws the first error.
base::Task<> startFollowers(Site& site, std::vector<Follower>& containers);
// Starts them likewise, but returns the first error. It throws only if this node's engine does not
// respond; the caller must then keep its record of the containers, and call it again. A stop marker
// takes over the containers that fail on other nodes.
base::Task<std::string> startFollowersOrPostpone(Site& site, std::vector<Follower> containers);

}  // namespace storage
