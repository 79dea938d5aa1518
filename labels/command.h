#pragma once

// Values of labels that are a command or a bounded duration. Both throw BadValue.

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace labels {

// Returns the arguments, or none for an empty value.
std::vector<std::string> commandIn(std::string_view value);

// `range` describes the bounds, as in "of at least 15s".
std::chrono::milliseconds boundedDuration(
    std::string_view value, std::string_view range, std::chrono::milliseconds least,
    std::chrono::milliseconds most = std::chrono::milliseconds::max());

}  // namespace labels
