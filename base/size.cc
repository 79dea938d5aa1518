#include "base/size.h"

#include <charconv>
#include <cmath>
#include <cstdio>

#include "base/text.h"

namespace base {

std::optional<uint64_t> parseCount(std::string_view text) {
  text = trimmed(text);
  uint64_t number = 0;
  auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (fault != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<double> parseNumber(std::string_view text) {
  text = trimmed(text);
  double number = 0;
  auto [end, fault] =
      std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (fault != std::errc() || !std::isfinite(number)) return std::nullopt;
  std::string unit = lowered(trimmed(text.substr(static_cast<size_t>(end - text.data()))));
  if (unit.empty()) return number;
  double factor = 1;
  for (char prefix : std::string_view("kmgt")) {
    factor *= 1'024;
    for (std::string_view rest : {"", "b", "ib", "i"}) {
      if (unit == prefix + std::string(rest)) return number * factor;
    }
  }
  return unit == "b" ? std::optional(number) : std::nullopt;
}

std::optional<int64_t> parseByteSize(std::string_view text) {
  constexpr auto largest = static_cast<double>(int64_t{1} << 53);  // that a double has exactly
  const std::optional<double> bytes = parseNumber(text);
  if (!bytes || *bytes < 0 || *bytes > largest) return std::nullopt;
  return static_cast<int64_t>(*bytes);
}

std::string byteSizeText(uint64_t bytes) {
  constexpr const char* units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
  size_t unit = 0;
  for (; bytes > 0 && bytes % 1024 == 0 && unit + 1 < std::size(units); unit++) bytes /= 1024;
  return std::to_string(bytes) + units[unit];
}

std::string shortSize(uint64_t bytes) {
  constexpr const char* units[] = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
  auto size = static_cast<double>(bytes);
  size_t unit = 0;
  for (; size >= 999.5 && unit + 1 < std::size(units); unit++) size /= 1'000;
  char text[32];
  std::snprintf(text, sizeof text, "%.3g%s", size, units[unit]);
  return text;
}

}  // namespace base
