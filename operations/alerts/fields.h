#pragma once

// Checks the kinds of values that rules, silences and alerts share. Pure.

#include <chrono>
#include <string>

#include <string_view>

namespace alerts {

using std::chrono::seconds;

// Both take the value of the member `name`, and throw base::ApiError if it is invalid.
const std::string& checkedLine(const std::string& text, const char* name);
seconds checkedDuration(const std::string& text, const char* name);

// Returns the text on one line and cut to `limit` bytes, at the boundary of a character.
std::string boundedText(std::string text, size_t limit);

// Returns 12 hexadecimal digits that depend only on the text.
std::string shortIdOf(std::string_view text);

// Bytes of the name of an alert's object, and of a filter.
inline constexpr size_t maxObjectName = 256;

}  // namespace alerts
