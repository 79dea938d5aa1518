#include "clients/cli/table.h"

#include <algorithm>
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

std::string dateOf(uint64_t seconds) {
  const auto time = static_cast<std::time_t>(seconds);
  std::tm parts{};
  char text[64] = {};
  if (::gmtime_r(&time, &parts)) std::strftime(text, sizeof text, "%F %R UTC", &parts);
  return text;
}

}  // namespace cli
