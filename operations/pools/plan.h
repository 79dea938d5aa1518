#pragma once

// The planner: decides how many instances each pool has, and which one leaves. Pure. It only
// changes the pools; the calls to providers and nodes follow from what is stored.

#include "operations/pools/lifecycle.h"

namespace pools {

void plan(Pools& pools, const Facts& facts, Timers& timers);

}  // namespace pools
