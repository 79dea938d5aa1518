#pragma once

// Headers in HTTP responses that another program has printed, such as curl. Pure.

#include <chrono>
#include <ctime>
#include <optional>
#include <string_view>

namespace base {

// Returns the value of the first line "NAME: VALUE" in `text`, in any letter case, or an empty
// string.
std::string_view printedHeader(std::string_view text, std::string_view name);

// Returns how long the header Retry-After (RFC 9110, 10.2.3) in `text` asks to wait from `now`. The
// result is between one second and one week.
std::optional<std::chrono::seconds> retryAfter(std::string_view text, std::time_t now);

}  // namespace base
