#pragma once

// Numbers and sizes as they stand in labels and facts.

#include <optional>
#include <string_view>

#include "base/duration.h"
#include "base/size.h"

namespace labels {

using base::parseCount;
using base::parseDuration;
using base::parseLongDuration;
using base::parseNumber;
using base::parseTime;

// true, yes, on, t, y or 1, and false, no, off, f, n or 0, in any letter case.
std::optional<bool> parseBoolean(std::string_view text);

}  // namespace labels
