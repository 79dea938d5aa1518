#pragma once

// How long a hook waits after a delivery has failed. Pure.

#include <chrono>
#include <cstdint>
#include <string_view>

namespace hooks {

inline constexpr std::chrono::seconds maxRetryAfter = std::chrono::hours(1);

// Returns the delay that Retry-After (RFC 9110, section 10.2.3) requests in the last of the
// responses in `headers`, up to maxRetryAfter. It is zero if the header is missing or invalid.
// `now` is in seconds since 1970.
std::chrono::seconds retryAfterOf(std::string_view headers, int64_t now);

}  // namespace hooks
