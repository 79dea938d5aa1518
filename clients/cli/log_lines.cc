#include "clients/cli/log_lines.h"

#include <algorithm>
#include <cstdint>
#include <stdexcept>

#include "base/url.h"

namespace cli {
namespace {

constexpr size_t frameHeader = 8, maxLogFrame = 8 * 1024 * 1024;

// Removes and returns the text before `separator`.
std::string takeUntil(std::string_view& text, char separator) {
  const size_t end = std::min(text.find(separator), text.size());
  std::string taken(text.substr(0, end));
  text.remove_prefix(std::min(end + 1, text.size()));
  return taken;
}

// A frame is "TIME name=NAME,node=NODE TEXT".
LogLine lineOf(std::string_view frame, bool isStderr) {
  LogLine line;
  line.isStderr = isStderr;
  line.time = takeUntil(frame, ' ');
  takeUntil(frame, '=');
  line.container = base::decodeQueryValue(takeUntil(frame, ',')).value_or("");
  takeUntil(frame, '=');
  line.node = base::decodeQueryValue(takeUntil(frame, ' ')).value_or("");
  line.text = frame.substr(0, frame.find_last_not_of("\r\n") + 1);
  return line;
}

}  // namespace

std::vector<LogLine> LogDecoder::push(std::string_view bytes) {
  std::vector<LogLine> lines;
  std::string_view rest = partial_ += bytes;
  while (rest.size() >= frameHeader) {
    size_t length = 0;
    for (size_t i = 4; i < frameHeader; i++) length = length << 8 | static_cast<uint8_t>(rest[i]);
    if (length > maxLogFrame) throw std::runtime_error("the log stream is damaged");
    if (rest.size() < frameHeader + length) break;
    lines.push_back(lineOf(rest.substr(frameHeader, length), rest[0] == 2));
    rest.remove_prefix(frameHeader + length);
  }
  partial_.erase(0, partial_.size() - rest.size());
  return lines;
}

}  // namespace cli
