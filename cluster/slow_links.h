#pragma once

// How the timeouts between nodes follow the measured round-trip time. On a LAN, each of these
// leaves its timeout as it is. Pure.

#include <algorithm>
#include <cstddef>

#include "cluster/types.h"

namespace cluster {

// Longer round trips count as this. The limit keeps failure detection within the time that fencing
// allows for it.
inline constexpr Time longestRoundTrip{600};

// Returns how long a datagram's response may take.
constexpr Time responseTimeout(Time usual, Time roundTrip) {
  return std::max(usual, roundTrip * 3 / 2);
}

// Returns what a request may take in addition to its timeout: a new TLS connection needs three
// round trips, and TCP needs several to replace a lost segment.
constexpr Time slowLinkAllowance(Time roundTrip) {
  return 8 * roundTrip;
}

// Returns how long a TLS handshake may take on a LAN. A request to all nodes starts all handshakes
// at once, and they share one event loop. With a fixed limit, all of them would time out together
// in a large cluster, and so would every retry.
constexpr Time handshakeTimeout(size_t nodes) {
  return std::clamp(Time(25 * nodes), Time(1'000), Time(5'000));
}

// Returns how long a step of a new connection may take. `lastTook` is the duration of the previous
// connection, which shows a slow CPU although the round trip is short.
constexpr Time connectionTimeout(Time usual, Time roundTrip, Time lastTook) {
  return std::max(usual + slowLinkAllowance(roundTrip), std::min(2 * lastTook, Time(10'000)));
}

}  // namespace cluster
