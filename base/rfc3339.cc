#include "base/rfc3339.h"

#include <cstdio>
#include <ctime>

namespace base {

std::string rfc3339(std::chrono::nanoseconds since1970) {
  constexpr long second = 1'000'000'000;
  std::time_t seconds = since1970.count() / second;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char text[64];
  size_t length = std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
  std::snprintf(text + length, sizeof text - length, ".%09ldZ", since1970.count() % second);
  return text;
}

std::string timeText(int64_t seconds) {
  return rfc3339(std::chrono::seconds(seconds)).substr(0, 19) + "Z";
}

std::string rfc3339Now() {
  return rfc3339(std::chrono::system_clock::now().time_since_epoch());
}

}  // namespace base
