#pragma once

// Formats text for a terminal. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "clients/cli/invocation.h"

namespace cli {

using base::joined;
using Rows = std::vector<Words>;

// Returns the text with each control character replaced, so that a name or a log line from the
// cluster cannot move the cursor or forge a line.
std::string printable(std::string_view text);
// Returns the rows with their columns aligned. The cells must be printable, apart from colors.
std::string aligned(const Rows& rows);
// Shortens printable text to `width` characters.
std::string truncated(std::string text, size_t width);
// Returns seconds since 1970 as "2026-01-31 12:00 UTC".
std::string dateOf(uint64_t seconds);

}  // namespace cli
