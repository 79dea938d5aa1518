#include "clients/cli/table.h"

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <ctime>

namespace cli {
namespace {

bool startsCharacter(char byte) {
  return (static_cast<uint8_t>(byte) & 0xc0) != 0x80;
}

size_t widthOf(std::string_view cell) {
  size_t width = 0;
  for (size_t i = 0; i < cell.size(); i++) {
    if (cell[i] == '\033') {
      i = std::min(cell.find('m', i), cell.size());
    } else {
      width += startsCharacter(cell[i]);
    }
  }
  return width;
}

}  // namespace

std::string printable(std::string_view text) {
  std::string shown;
  for (size_t i = 0; i < text.size(); i++) {
    const auto byte = static_cast<uint8_t>(text[i]);
    const bool isC1 =
        byte == 0xc2 && i + 1 < text.size() && (static_cast<uint8_t>(text[i + 1]) & 0xe0) == 0x80;
    i += isC1;
    shown += byte < 0x20 || byte == 0x7f || isC1 ? ' ' : text[i];
  }
  return shown;
}

std::string aligned(const Rows& rows) {
  constexpr size_t gap = 3;
  std::vector<size_t> widths;
  for (const Words& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); i++) widths[i] = std::max(widths[i], widthOf(row[i]));
  }
  std::string text;
  for (const Words& row : rows) {
    for (size_t i = 0; i < row.size(); i++)
      text.append(row[i]).append(widths[i] - widthOf(row[i]) + gap, ' ');
    text.erase(text.find_last_not_of(' ') + 1) += '\n';
  }
  return text;
}

std::string truncated(std::string text, size_t width) {
  if (widthOf(text) <= width) return text;
  size_t end = 0;
  for (size_t seen = 0; end < text.size(); end++) {
    if (startsCharacter(text[end]) && ++seen == width) break;
  }
  return text.erase(end) + "…";
}

std::string lowerCase(std::string text) {
  for (char& each : text) each = static_cast<char>(std::tolower(static_cast<uint8_t>(each)));
  return text;
}

std::string joined(const Words& words, std::string_view separator) {
  std::string text;
  for (const std::string& each : words)
    text.append(&each == words.data() ? "" : separator).append(each);
  return text;
}

std::string dateOf(uint64_t seconds) {
  const auto time = static_cast<std::time_t>(seconds);
  std::tm parts{};
  char text[64] = {};
  if (::gmtime_r(&time, &parts)) std::strftime(text, sizeof text, "%F %R UTC", &parts);
  return text;
}

std::optional<int64_t> parseTimestamp(const std::string& text) {
  std::tm time{}, zone{};
  const char* rest = ::strptime(text.c_str(), "%FT%T", &time);
  if (!rest) return std::nullopt;
  if (*rest == '.') rest += 1 + std::strspn(rest + 1, "0123456789");
  if (!::strptime(rest, "%z", &zone)) return std::nullopt;
  return ::timegm(&time) - zone.tm_gmtoff;
}

std::string ageOf(int64_t seconds) {
  for (const auto& [length, unit] : {std::pair{86'400, 'd'}, {3'600, 'h'}, {60, 'm'}}) {
    if (seconds / length >= 2) return std::to_string(seconds / length) + unit;
  }
  return std::to_string(std::max<int64_t>(seconds, 0)) + 's';
}

std::string sizeOf(uint64_t bytes) {
  constexpr const char* units[] = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
  auto size = static_cast<double>(bytes);
  size_t unit = 0;
  for (; size >= 999.5 && unit + 1 < std::size(units); unit++) size /= 1'000;
  char text[32];
  std::snprintf(text, sizeof text, "%.3g%s", size, units[unit]);
  return text;
}

}  // namespace cli
