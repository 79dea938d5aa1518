#pragma once

// Times as text.

#include <chrono>
#include <cstdint>
#include <string>

namespace base {

// A time of day in UTC by RFC 3339, with nanoseconds, as Docker writes times; given since 1970.
std::string rfc3339(std::chrono::nanoseconds since1970);
// The same without a fraction, for seconds since 1970.
std::string timeText(int64_t seconds);
// The present one.
std::string rfc3339Now();

}  // namespace base
