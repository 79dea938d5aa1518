#pragma once

// How long a TLS handshake with another node may take.

#include <algorithm>
#include <cstddef>

#include "cluster/types.h"

namespace cluster {

// A request to all nodes starts all handshakes at once, and they share one event loop. With a fixed
// limit, all of them would time out together in a large cluster, and so would every retry.
constexpr Time handshakeTimeout(size_t nodes) {
  return std::clamp(Time(25 * nodes), Time(1'000), Time(5'000));
}

}  // namespace cluster
