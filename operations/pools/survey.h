#pragma once

// Gathers the planner's facts from what the nodes publish.

#include "operations/monitoring/usage.h"
#include "operations/pools/facts.h"
#include "operations/pools/site.h"

namespace pools {

// The result is valid until the cluster changes, so do not keep it across an await.
Facts survey(Site& site);
Contents contentsOf(const Site& site, const std::string& node, int64_t drainedSince);

// Publishes this node's Use for the leader, while there are pools.
void publishUse(Site& site, const monitoring::Sample& sample);

}  // namespace pools
