#pragma once

// Fractional numbers in JSON. For source files only.

#include <charconv>
#include <cmath>
#include <string>

#include "base/json.h"

namespace monitoring {

// Returns a decimal without an exponent: to a millionth below 1,000, and whole from there on.
inline std::string jsonNumber(double value) {
  if (!(value > 0 && value < 1e19)) return "0";
  const int decimals = value < 1000 ? 6 : 0;
  char buffer[32];
  char* end =
      std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::fixed, decimals).ptr;
  std::string text(buffer, end);
  if (decimals > 0) text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

// Returns the same value as a number.
inline double roundedNumber(double value) {
  if (!(value > 0 && value < 1e19)) return 0;
  return value < 1000 ? std::round(value * 1e6) / 1e6 : std::round(value);
}

// Returns 0 for anything but a number.
inline double numberOf(const rapidjson::Value& value) {
  return value.IsNumber() ? value.GetDouble() : 0;
}

}  // namespace monitoring
