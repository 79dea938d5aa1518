#pragma once

// Makes the random numbers of OpenSSL and std::random_device, such as node IDs, depend on a seed.

#include <cstdint>

namespace faults {

void drawFrom(uint64_t seed);

}  // namespace faults
