#pragma once

// Durations and points in time as people write and read them. Pure.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace base {

// Parses "2s", "1m30s", "1.5h", "500ms" or "0", as Go and Docker write them, up to 1,000 days.
std::optional<std::chrono::milliseconds> parseDuration(std::string_view text);
// The same with days and weeks, in any letter case and with spaces: "7d", "2w", "1 H 30 m".
std::optional<std::chrono::milliseconds> parseLongDuration(std::string_view text);
// Accepts what Docker's --since and --until do: a duration before `now`, a Unix time, or a date
// with an optional time and zone. A duration may also have days. Times are in seconds since 1970.
std::optional<int64_t> parseTime(const std::string& text, int64_t now);

// Returns an exact duration, such as "1h30m5s", which parseDuration() reads.
std::string durationText(std::chrono::seconds duration);
// Returns a rounded duration with at most two units, such as "250ms", "2m5s" or "1h30m".
std::string shortDuration(std::chrono::milliseconds duration);
// Returns "12s", "5m", "3h" or "9d". A negative age, from a clock that is off, counts as 0.
std::string ageOf(int64_t seconds);

}  // namespace base
