#pragma once

// The text of a kept log: lines of the form "TIME STREAM MESSAGE". Pure.

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "docker/output_frames.h"

namespace re2 {
class RE2;
}

namespace logs {

// How much of the end of a log is kept.
inline constexpr size_t maxKeptLines = 20'000, maxKeptBytes = 2 * 1024 * 1024;

// Collects the end of an engine's log stream, which has timestamps.
class LogTail {
 public:
  LogTail() = default;
  LogTail(const LogTail&) = delete;
  LogTail& operator=(const LogTail&) = delete;

  void push(std::string_view bytes) { frames_.push(bytes); }
  std::string finish();

 private:
  void add(bool isStderr, std::string_view entry);
  void endLine(std::string& line);
  void trim();

  std::string text_;
  std::array<std::string, 2> open_;  // the engine splits a long line into several entries
  docker::OutputFrames frames_{std::bind_front(&LogTail::add, this)};
};

struct LogLine {
  std::string_view time;
  bool isStderr = false;
  std::string_view message;  // with its line end
};
void eachLine(std::string_view text, const std::function<void(const LogLine&)>& visit);

// A regular expression of RE2 that is looked for in each message. Copies are cheap, and may be used
// on any thread.
class LogPattern {
 public:
  // An empty one matches everything. Throws base::ApiError.
  explicit LogPattern(const std::string& expression);

  bool matches(std::string_view message) const;
  // Returns the position from which on a line of `text` may match, or its size.
  size_t skip(std::string_view text, size_t from) const;

 private:
  std::shared_ptr<const re2::RE2> expression_;
  bool isAnchored_ = false;
};

struct LineSelection {
  LogPattern pattern;
  bool hasStdout = true, hasStderr = true;
  int64_t since = 0;           // seconds since 1970
  uint64_t tail = UINT64_MAX;  // applies before the rest, as in the engine
};
std::string selectLines(std::string_view text, const LineSelection& selection);

}  // namespace logs
