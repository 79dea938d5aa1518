#include "base/duration.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>
#include <ctime>
#include <utility>

#include "base/size.h"
#include "base/text.h"

namespace base {

std::optional<std::chrono::milliseconds> parseDuration(std::string_view text) {
  constexpr std::pair<std::string_view, double> units[] = {
      {"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"h", 3'600e3}};
  constexpr double most = 1e3 * 24 * 3'600e3;
  text = trimmed(text);
  if (text == "0") return std::chrono::milliseconds(0);
  if (text.empty()) return std::nullopt;
  double total = 0;
  while (!text.empty()) {
    double number = 0;
    auto [end, fault] =
        std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
    if (fault != std::errc() || !(number >= 0 && number <= most)) return std::nullopt;
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    std::string_view unit = text.substr(0, text.find_first_not_of("hms"));
    double milliseconds = 0;
    for (const auto& [name, length] : units) {
      if (unit == name) milliseconds = length;
    }
    if (milliseconds == 0) return std::nullopt;
    total += number * milliseconds;
    text.remove_prefix(unit.size());
  }
  if (total > most) return std::nullopt;
  return std::chrono::milliseconds(std::llround(total));
}

std::optional<std::chrono::milliseconds> parseLongDuration(std::string_view text) {
  constexpr std::chrono::days most(1'000);
  const std::string lower = lowered(trimmed(text));
  if (lower.empty() || lower == "0") return parseDuration(lower);
  std::chrono::milliseconds total(0);
  for (std::string_view rest = lower; !rest.empty();) {
    const std::string number(rest.substr(0, rest.find_first_not_of("0123456789.")));
    rest = trimmed(rest.substr(number.size()));
    const std::string unit(rest.substr(0, rest.find_first_not_of("wdhms")));
    rest = trimmed(rest.substr(unit.size()));
    const int hours = unit == "w" ? 7 * 24 : unit == "d" ? 24 : 0;
    const auto length = parseDuration(number + (hours > 0 ? "h" : unit));
    if (!length || unit.empty()) return std::nullopt;
    total += *length * std::max(hours, 1);
    if (total > most) return std::nullopt;
  }
  return total;
}

std::optional<int64_t> parseTime(const std::string& text, int64_t now) {
  if (std::optional<uint64_t> seconds = parseCount(text.substr(0, text.find('.')));
      seconds && text.find_first_not_of("0123456789.") == text.npos &&
      text.find('.') == text.rfind('.'))
    return static_cast<int64_t>(std::min<uint64_t>(*seconds, INT64_MAX));
  if (std::optional<std::chrono::milliseconds> ago = parseLongDuration(text))
    return now - ago->count() / 1000;
  for (const char* format : {"%FT%T", "%FT%R", "%FT%H", "%F"}) {
    std::tm time{}, zone{};
    const char* rest = ::strptime(text.c_str(), format, &time);
    if (!rest) continue;
    // strptime accepts February 31, which mktime would move into March.
    const std::chrono::year_month_day day =
        std::chrono::year(time.tm_year + 1900) / (time.tm_mon + 1) / time.tm_mday;
    if (!day.ok()) continue;
    if (*rest == '.') rest += 1 + std::strspn(rest + 1, "0123456789");
    time.tm_isdst = -1;
    if (*rest == '\0') return std::mktime(&time);
    rest = ::strptime(rest, "%z", &zone);
    if (rest && *rest == '\0') return ::timegm(&time) - zone.tm_gmtoff;
  }
  return std::nullopt;
}

std::string durationText(std::chrono::seconds duration) {
  constexpr std::pair<int64_t, char> units[] = {{3'600, 'h'}, {60, 'm'}, {1, 's'}};
  std::string text;
  int64_t rest = duration.count();
  for (const auto& [length, unit] : units) {
    if (rest >= length) text += std::to_string(rest / length) + unit;
    rest %= length;
  }
  return text.empty() ? "0s" : text;
}

std::string shortDuration(std::chrono::milliseconds duration) {
  const int64_t seconds = duration.count() / 1000;
  auto inUnits = [](int64_t large, const char* unit, int64_t small, const char* smallUnit) {
    return std::to_string(large) + unit + (small ? std::to_string(small) + smallUnit : "");
  };
  if (seconds == 0) return std::to_string(duration.count()) + "ms";
  if (seconds < 60) return std::to_string(seconds) + "s";
  if (seconds < 3600) return inUnits(seconds / 60, "m", seconds < 600 ? seconds % 60 : 0, "s");
  return inUnits(seconds / 3600, "h", seconds / 60 % 60, "m");
}

std::string ageOf(int64_t seconds) {
  for (const auto& [length, unit] : {std::pair{86'400, 'd'}, {3'600, 'h'}, {60, 'm'}}) {
    if (seconds / length >= 2) return std::to_string(seconds / length) + unit;
  }
  return std::to_string(std::max<int64_t>(seconds, 0)) + 's';
}

}  // namespace base
