#include "hooks/retry.h"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <string>

#include "base/http.h"

namespace hooks {
namespace {

// The value is a number of seconds or a date.
int64_t delayOf(const std::string& value, int64_t now) {
  if (value.find_first_not_of("0123456789") == std::string::npos) {
    int64_t delay = 0;
    const auto read = std::from_chars(value.data(), value.data() + value.size(), delay);
    return read.ec == std::errc::result_out_of_range ? maxRetryAfter.count() : delay;
  }
  std::tm date{};
  const char* end = ::strptime(value.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date);
  return end && *end == '\0' ? ::timegm(&date) - now : 0;
}

}  // namespace

std::chrono::seconds retryAfterOf(std::string_view headers, int64_t now) {
  constexpr std::string_view name = "Retry-After:";
  std::string value;
  while (!headers.empty()) {
    const std::string_view line = headers.substr(0, headers.find('\n'));
    headers.remove_prefix(std::min(line.size() + 1, headers.size()));
    if (line.starts_with("HTTP/")) value.clear();
    if (base::equalsIgnoreCase(line.substr(0, name.size()), name)) value = line.substr(name.size());
  }
  value.erase(value.find_last_not_of(" \t\r") + 1);
  value.erase(0, value.find_first_not_of(" \t"));
  return std::chrono::seconds(std::clamp<int64_t>(delayOf(value, now), 0, maxRetryAfter.count()));
}

}  // namespace hooks
