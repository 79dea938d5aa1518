#pragma once

// Formats text for a terminal. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "clients/cli/invocation.h"

namespace cli {

using Rows = std::vector<Words>;

// Returns the text with each control character replaced, so that a name or a log line from the
// cluster cannot move the cursor or forge a line.
std::string printable(std::string_view text);
// Returns the rows with their columns aligned. The cells must be printable, apart from colors.
std::string aligned(const Rows& rows);
// Shortens printable text to `width` characters.
std::string truncated(std::string text, size_t width);
std::string lowerCase(std::string text);
std::string joined(const Words& words, std::string_view separator = ", ");
// Returns seconds since 1970 as "2026-01-31 12:00 UTC".
std::string dateOf(uint64_t seconds);
// Returns an RFC 3339 time as seconds since 1970.
std::optional<int64_t> parseTimestamp(const std::string& text);
// Returns "12s", "5m", "3h" or "9d". A negative age, from a clock that is off, counts as 0.
std::string ageOf(int64_t seconds);
// Returns "12B" or "1.23GB", in powers of 1,000 as Docker does.
std::string sizeOf(uint64_t bytes);

}  // namespace cli
