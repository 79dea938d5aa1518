#include "proxy/merge/merge_logs.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace proxy {
namespace {

constexpr size_t header = 8;
constexpr size_t maxFrame = 4 * 1024 * 1024, maxHeld = 256 * 1024;

uint32_t lengthIn(std::string_view frame) {
  uint32_t length = 0;
  for (size_t i = 4; i < header; i++) length = length << 8 | static_cast<uint8_t>(frame[i]);
  return length;
}

}  // namespace

void LogMerger::add(const std::string& name, std::string details) {
  Stream& stream = streams_[name];
  stream.details = std::move(details);
  stream.partial.clear();
  stream.isOpen = true;
}

void LogMerger::remove(const std::string& name) {
  auto stream = streams_.find(name);
  if (stream == streams_.end()) return;
  // The last line of a terminal may have no line end.
  const std::string last = std::exchange(stream->second.partial, {});
  if (format_.takesTerminals && !last.empty() && last[0] >= '0')
    pushLine(stream->second, 1, last + "\n", Time(0));
  stream->second.isOpen = false;
  if (stream->second.lines.empty()) streams_.erase(stream);
}

bool LogMerger::isFull(const std::string& name) const {
  auto stream = streams_.find(name);
  return stream != streams_.end() && stream->second.bytes > maxHeld;
}

void LogMerger::push(const std::string& name, std::string_view bytes, Time now) {
  Stream& stream = streams_.at(name);
  std::string& partial = stream.partial;
  partial += bytes;
  size_t used = 0;
  for (;;) {
    std::string_view rest = std::string_view(partial).substr(used);
    // A terminal's line starts with the year, and a frame with the number of its stream.
    if (format_.isTerminal || (format_.takesTerminals && !rest.empty() && rest[0] >= '0')) {
      size_t end = rest.find('\n');
      if (end == rest.npos) break;
      pushLine(stream, 1, rest.substr(0, end + 1), now);
      used += end + 1;
      continue;
    }
    if (rest.size() < header) break;
    uint32_t length = lengthIn(rest);
    if (rest[0] > 2 || rest[0] < 0 || length > maxFrame)
      throw std::runtime_error("the logs of a container cannot be read");
    if (rest.size() < header + length) break;
    pushLine(stream, rest[0], rest.substr(header, length), now);
    used += header + length;
  }
  partial.erase(0, used);
  if (partial.size() > maxFrame + header)
    throw std::runtime_error("the logs of a container cannot be read");
}

void LogMerger::pushLine(Stream& stream, char number, std::string_view line, Time now) {
  size_t space = std::min(line.find(' '), line.size());
  Line kept{std::string(line.substr(0, space)), number,
            std::string(line.substr(std::min(space + 1, line.size()))), now + patience_};
  if (kept.at > stream.latest) stream.latest = kept.at;
  if (format_.selects && !format_.selects(kept.text)) return;
  stream.bytes += line.size();
  stream.lines.push_back(std::move(kept));
}

void appendLogLine(std::string& out, const LogFormat& format, char stream, std::string_view time,
                   std::string_view details, std::string_view text) {
  const size_t size = (format.withTimes ? time.size() + 1 : 0) +
                      (format.withDetails ? details.size() + 1 : 0) + text.size();
  if (!format.isTerminal) {
    out.append({stream, 0, 0, 0});
    for (int shift = 24; shift >= 0; shift -= 8)
      out.push_back(static_cast<char>(size >> shift & 0xff));
  }
  if (format.withTimes) out.append(time).append(" ");
  if (format.withDetails) out.append(details).append(" ");
  out += text;
}

std::string LogMerger::take(Time now) {
  std::string out;
  while (out.size() < maxHeld) {
    auto first = streams_.end();
    bool isWhole = true;  // nothing earlier can come
    for (auto each = streams_.begin(); each != streams_.end(); ++each) {
      const Stream& stream = each->second;
      if (stream.lines.empty()) {
        isWhole = isWhole && !stream.isOpen;
        continue;
      }
      bool isEarlier =
          first == streams_.end() || stream.lines.front().at < first->second.lines.front().at;
      if (isEarlier) first = each;
    }
    if (first == streams_.end()) break;
    Stream& stream = first->second;
    if (!isWhole && now < stream.lines.front().until) break;
    const Line& line = stream.lines.front();
    appendLogLine(out, format_, line.stream, line.at, stream.details, line.text);
    stream.bytes -= std::min(stream.bytes,
                             stream.lines.front().text.size() + stream.lines.front().at.size() + 1);
    stream.lines.pop_front();
    if (stream.lines.empty() && !stream.isOpen) streams_.erase(first);
  }
  return out;
}

std::optional<LogMerger::Time> LogMerger::nextTake() const {
  std::optional<Time> next;
  for (const auto& [name, stream] : streams_) {
    if (stream.lines.empty()) continue;
    Time until = stream.lines.front().until;
    next = next ? std::min(*next, until) : until;
  }
  return next;
}

}  // namespace proxy
