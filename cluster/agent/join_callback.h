#pragma once

// Before it admits a host, a node connects to the address that the host advertises. The host has no
// certificate yet, so it listens for the time of the join and sends its new ID.

#include <string>

#include "base/loop.h"
#include "base/task.h"
#include "cluster/membership/membership.h"

namespace cluster {

// Runs until it is cancelled. `listener` must outlive the task.
base::Task<> answerJoinCallbacks(base::Loop& loop, int listener, NodeId self);

// Throws base::ApiError with the remedy unless the joiner responds. `name` is this node's.
base::Task<> callJoinerBack(base::Loop& loop, Member joiner, std::string name);

}  // namespace cluster
