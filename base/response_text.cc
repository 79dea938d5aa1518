#include "base/response_text.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>

#include "base/http.h"

namespace base {

std::string_view printedHeader(std::string_view text, std::string_view name) {
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    size_t colon = line.find(':');
    if (colon == std::string_view::npos || !equalsIgnoreCase(line.substr(0, colon), name)) continue;
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(" \t", colon + 1)));
    return line.substr(0, line.find_last_not_of(" \t\r") + 1);
  }
  return {};
}

std::optional<std::chrono::seconds> retryAfter(std::string_view text, std::time_t now) {
  constexpr int64_t week = int64_t{7} * 24 * 3'600;
  const std::string value(printedHeader(text, "Retry-After"));
  int64_t seconds = 0;
  auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), seconds);
  if (error != std::errc() || end != value.data() + value.size()) {
    std::tm date{};
    if (!::strptime(value.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date)) return std::nullopt;
    seconds = ::timegm(&date) - now;
  }
  return std::chrono::seconds(std::clamp<int64_t>(seconds, 1, week));
}

}  // namespace base
