#include "access/audit/line.h"

#include <algorithm>
#include <charconv>
#include <cstring>

#include "base/json.h"
#include "base/json_scanner.h"
#include "base/utf8.h"

namespace audit {
namespace {

// In bytes of JSON.
constexpr size_t maxField = 256, maxReason = 768, maxDetailName = 32, maxDetail = 1'024,
                 maxAllDetails = 3'072;

size_t encodedSize(char byte) {
  return static_cast<unsigned char>(byte) < 0x20 ? 6 : byte == '"' || byte == '\\' ? 2 : 1;
}

// Returns the size that the result has in JSON, or a little more.
size_t bound(std::string& text, size_t limit) {
  constexpr std::string_view ellipsis = "\xe2\x80\xa6";
  std::string valid = text.substr(0, limit + 4);
  std::ranges::replace(valid, '\0', '\xff');  // so that NUL is replaced too
  valid = base::repairedUtf8(valid);
  size_t size = 0, end = 0;
  while (end < valid.size() && size + encodedSize(valid[end]) <= limit)
    size += encodedSize(valid[end++]);
  text = base::truncatedUtf8(valid, end);
  if (end < valid.size()) text += ellipsis;
  return size + ellipsis.size();
}

// Unlike string_view::find(), it does not stop at each comma.
size_t findFast(std::string_view text, std::string_view part) {
  const void* found = ::memmem(text.data(), text.size(), part.data(), part.size());
  return found ? static_cast<size_t>(static_cast<const char*>(found) - text.data()) : text.npos;
}

}  // namespace

Entry bounded(Entry entry) {
  for (std::string* each : {&entry.request, &entry.user, &entry.credential, &entry.client,
                            &entry.environment, &entry.route, &entry.action, &entry.target})
    bound(*each, maxField);
  bound(entry.reason, maxReason);
  constexpr size_t punctuation = 6;
  std::map<std::string, std::string> details;
  size_t size = 0;
  for (auto& [key, value] : entry.details) {
    if (size >= maxAllDetails) break;
    if (value.empty()) continue;
    std::string name = key;
    size += bound(value, std::min(maxDetail, maxAllDetails - size));
    size += bound(name, maxDetailName) + punctuation;
    details.emplace(std::move(name), std::move(value));
  }
  entry.details = std::move(details);
  return entry;
}

std::string encodeLine(const Entry& entry, uint64_t count, const Head& previous,
                       std::string_view time, std::string_view node) {
  constexpr const char* decisions[] = {"allowed", "finished", "denied"};
  base::JsonWriter json;
  auto add = [&](std::string_view name, std::string_view text) {
    if (!text.empty()) json.member(name, text);
  };
  json.object().member("Sequence", previous.sequence + 1).member("Time", time).member("Node", node);
  add("Request", entry.request);
  add("User", entry.user);
  add("Credential", entry.credential);
  add("Client", entry.client);
  add("Environment", entry.environment);
  add("Route", entry.route);
  add("Action", entry.action);
  add("Target", entry.target);
  add("Decision", decisions[static_cast<size_t>(entry.decision)]);
  add("Reason", entry.reason);
  if (entry.status != 0) json.member("Status", entry.status);
  if (entry.durationMs != 0) json.member("DurationMs", entry.durationMs);
  if (count != 0) json.member("Count", count);
  if (!entry.details.empty()) json.members("Details", entry.details);
  return json.member("Previous", previous.hash).endObject().text();
}

// A quote inside a string is escaped, so a user's text cannot look like a member.
bool Line::has(std::string_view member) const {
  const size_t found = findFast(text, member);
  return found != text.npos && findFast(text.substr(0, found), ",\"Details\":{") == text.npos;
}

bool Line::isWellFormed() const {
  constexpr size_t depth = 2;
  base::JsonScanner scanner(text, depth);
  return base::isText(text) && scanner.value() && scanner.ended();
}

std::optional<Line> parseLine(std::string_view text) {
  constexpr std::string_view start = "{\"Sequence\":", beforeTime = ",\"Time\":\"",
                             beforeHash = ",\"Previous\":\"", end = "\"}";
  constexpr size_t timeSize = 30, hashSize = 64;
  constexpr size_t tailSize = beforeHash.size() + hashSize + end.size();
  if (text.size() > maxLine || !text.starts_with(start) || !text.ends_with(end))
    return std::nullopt;
  const size_t comma = text.find(',');
  if (comma == text.npos || text.size() - comma < beforeTime.size() + timeSize + tailSize)
    return std::nullopt;
  const auto sequence = parseNumber(text.substr(start.size(), comma - start.size()));
  const std::string_view tail = text.substr(text.size() - tailSize);
  if (!sequence || *sequence == 0 || !text.substr(comma).starts_with(beforeTime) ||
      !tail.starts_with(beforeHash))
    return std::nullopt;
  return Line{text, *sequence, text.substr(comma + beforeTime.size(), timeSize),
              tail.substr(beforeHash.size(), hashSize)};
}

std::string memberText(std::string_view name, std::string_view value) {
  return ",\"" + std::string(name) + "\":" + base::JsonWriter().value(value).text();
}

std::vector<std::string_view> splitLines(std::string_view text) {
  std::vector<std::string_view> lines;
  for (size_t end = text.find('\n'); end != text.npos; end = text.find('\n')) {
    lines.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  return lines;
}

std::optional<uint64_t> parseNumber(std::string_view text) {
  constexpr size_t maxDigits = 19;
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.size() > maxDigits || error != std::errc() || end != text.data() + text.size())
    return std::nullopt;
  return number;
}

}  // namespace audit
