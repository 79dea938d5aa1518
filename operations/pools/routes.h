#pragma once

// The routes under /drover/pools.

#include "operations/pools/site.h"

namespace pools {

void addRoutes(Site& site);

// Sets the size of a pool, and returns the pool as the API shows it. `size` receives the present
// size. A result outside of the pool's bounds is an error, unless `clamps`. Throws base::ApiError.
base::Task<api::Pool> scalePool(Site& site, std::string name,
                                std::function<uint64_t(uint64_t)> size, bool clamps);

}  // namespace pools
