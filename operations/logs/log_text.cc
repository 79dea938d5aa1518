#include "operations/logs/log_text.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/api_error.h"
#include "base/rfc3339.h"

namespace logs {
namespace {

constexpr size_t maxLineBytes = 64 * 1024, maxPatternBytes = 1024, maxTimeBytes = 40;

LogLine lineOf(std::string_view line) {
  const size_t space = std::min(line.find(' '), line.size());
  return {line.substr(0, space), line.substr(space).starts_with(" e"),
          line.substr(std::min(space + 3, line.size()))};
}

std::string_view lineAt(std::string_view text, size_t begin) {
  const size_t end = text.find('\n', begin);
  return text.substr(begin, end == text.npos ? end : end + 1 - begin);
}

std::string_view lastLines(std::string_view text, uint64_t count) {
  if (count >= text.size()) return text;
  size_t begin = text.size();
  for (; count > 0 && begin > 1; count--) begin = text.rfind('\n', begin - 2) + 1;
  return text.substr(begin);
}

}  // namespace

void LogTail::add(bool isStderr, std::string_view entry) {
  const size_t space = entry.substr(0, maxTimeBytes).find_first_of(" \n");
  if (space == entry.npos) return;
  const std::string_view time = entry.substr(0, space);
  std::string& line = open_[isStderr];
  for (std::string_view rest = entry.substr(space + 1); !rest.empty();) {
    const std::string_view part = lineAt(rest, 0);
    if (line.empty()) line.append(time).append(isStderr ? " e " : " o ");
    line.append(part);
    if (part.ends_with('\n') || line.size() >= maxLineBytes) endLine(line);
    rest.remove_prefix(part.size());
  }
}

void LogTail::endLine(std::string& line) {
  if (line.empty()) return;
  text_.append(line).append(line.ends_with('\n') ? "" : "\n");
  line.clear();
  if (text_.size() > 2 * maxKeptBytes) trim();
}

void LogTail::trim() {
  if (text_.size() > maxKeptBytes)
    text_.erase(0, text_.find('\n', text_.size() - maxKeptBytes - 1) + 1);
}

std::string LogTail::finish() {
  frames_.end();
  for (std::string& each : open_) endLine(each);
  trim();
  return std::move(text_);
}

void eachLine(std::string_view text, const std::function<void(const LogLine&)>& visit) {
  for (size_t at = 0; at < text.size();) {
    const std::string_view line = lineAt(text, at);
    visit(lineOf(line));
    at += line.size();
  }
}

LogPattern::LogPattern(const std::string& expression) {
  if (expression.empty()) return;
  if (expression.size() > maxPatternBytes)
    throw base::ApiError(400, "the pattern of grep is longer than 1024 bytes");
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_nl(true);
  options.set_never_capture(true);
  expression_ = std::make_shared<const RE2>("(?m)" + expression, options);
  if (!expression_->ok())
    throw base::ApiError(400, "the pattern of grep is not a regular expression: " +
                                  RE2(expression, options).error());
  isAnchored_ = expression.find_first_of("^$") != expression.npos || expression.contains("\\A") ||
                expression.contains("\\z");
}

// The lines of a terminal end with a carriage return too.
bool LogPattern::matches(std::string_view message) const {
  while (message.ends_with('\n') || message.ends_with('\r')) message.remove_suffix(1);
  return !expression_ || RE2::PartialMatch({message.data(), message.size()}, *expression_);
}

// One search of the whole text is much faster than one for each line. A match in a line's time
// only costs the second look.
size_t LogPattern::skip(std::string_view text, size_t from) const {
  if (!expression_ || isAnchored_) return from;
  re2::StringPiece match;
  if (!expression_->Match({text.data(), text.size()}, from, text.size(), RE2::UNANCHORED, &match,
                          1))
    return text.size();
  const auto position = static_cast<size_t>(match.data() - text.data());
  return position == from ? from : std::max(text.rfind('\n', position - 1) + 1, from);
}

std::string selectLines(std::string_view text, const LineSelection& selection) {
  constexpr size_t wholeSeconds = 19;
  const std::string since = base::timeText(selection.since).substr(0, wholeSeconds);
  text = lastLines(text, selection.tail);
  std::string lines;
  for (size_t at = 0; (at = selection.pattern.skip(text, at)) < text.size();) {
    const std::string_view whole = lineAt(text, at);
    const LogLine line = lineOf(whole);
    at += whole.size();
    if ((line.isStderr ? selection.hasStderr : selection.hasStdout) && line.time >= since &&
        selection.pattern.matches(line.message))
      lines.append(whole);
  }
  return lines;
}

}  // namespace logs
