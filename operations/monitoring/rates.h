#pragma once

// Turns two readings of the counters into a sample. Pure.

#include <cstdint>

#include "operations/monitoring/counters.h"
#include "operations/monitoring/usage.h"

namespace monitoring {

// A container or route that is not in `before` has rates of 0.
Sample sampleBetween(const Counters& before, const Counters& now, int64_t time);

// Adds the requests and errors, and weights the latencies by the requests.
void addRouteUsage(RouteUsage& sum, const RouteUsage& part);

}  // namespace monitoring
