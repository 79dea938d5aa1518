#pragma once

// The time of day. Timeouts and intervals use Loop::now instead, which never jumps.

#include <chrono>
#include <cstdint>

namespace base {

// Returns the time since 1970.
inline std::chrono::nanoseconds wallTime() {
  return std::chrono::system_clock::now().time_since_epoch();
}

// The same as a number of whole units.
template <class Unit = std::chrono::seconds>
int64_t unixTime() {
  return std::chrono::floor<Unit>(wallTime()).count();
}

}  // namespace base
