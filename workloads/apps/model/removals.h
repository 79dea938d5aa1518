#pragma once

// Decides when a deploy removes a service that its files no longer have. The old tasks of the other
// services may need it, so it stays until their successors run, unless they conflict. Pure.

#include <cstdint>
#include <set>
#include <string>

#include "workloads/apps/model/specs.h"

namespace apps {

// Returns whether the service `name` of `live` holds a port, a device, data or an alias that a
// service of `wanted` gains, or has routes that could be confused with its new ones.
// `entryPorts` are those of the load balancer.
bool conflictsWithRevision(const std::string& name, const StackSpecs& live,
                           const StackSpecs& wanted, const std::set<uint16_t>& entryPorts = {});

}  // namespace apps
