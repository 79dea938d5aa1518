#pragma once

// Numbers and sizes as they stand in labels and facts.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace labels {

// "4", "0.5", and with a unit of 1,024s: "512m", "16GiB", "2 GB".
std::optional<double> parseNumber(std::string_view text);

// true, yes, on, t, y or 1, and false, no, off, f, n or 0, in any letter case.
std::optional<bool> parseBoolean(std::string_view text);

std::optional<uint64_t> parseCount(std::string_view text);

// "2s", "1m30s", "1.5h", "500ms", and 0: as Go writes durations, and with it Docker. At most a
// thousand days.
std::optional<std::chrono::milliseconds> parseDuration(std::string_view text);

// The same with days and weeks, in any letter case and with spaces: "7d", "2w", "1 H 30 m".
std::optional<std::chrono::milliseconds> parseLongDuration(std::string_view text);

// Accepts what Docker's --since and --until do: a duration before `now`, a Unix time, or a date
// with an optional time and zone. A duration may also have days. Times are in seconds since 1970.
std::optional<int64_t> parseTime(const std::string& text, int64_t now);

}  // namespace labels
