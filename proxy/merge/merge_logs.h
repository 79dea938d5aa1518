#pragma once

// The logs of several containers as one, in the order of time as far as they come in time. Pure:
// bytes and the time in, bytes out.
//
// Engines send them in frames of a header and a line that begins with its time (docs.docker.com,
// "Attach to a container": 8 bytes, of which the first is the stream and the last four the length);
// of a terminal they send lines alone. A line is shown when each stream that still comes has told
// of a later one, or when it has waited for a while.

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace proxy {

struct LogFormat {
  bool isTerminal = false;  // frames neither in nor out
  bool withTimes = false;
  bool withDetails = false;
  bool takesTerminals = false;  // streams without frames may be among those with frames
  std::function<bool(std::string_view text)> selects = nullptr;  // null for all lines
};

// Appends a line as the client wants it. `stream` is 1 for stdout and 2 for stderr.
void appendLogLine(std::string& out, const LogFormat& format, char stream, std::string_view time,
                   std::string_view details, std::string_view text);

class LogMerger {
 public:
  using Time = std::chrono::milliseconds;  // since any moment

  // `patience`: for how long a line waits for streams that have told of no later one.
  static constexpr Time livePatience{200};
  explicit LogMerger(LogFormat format, Time patience = livePatience)
      : format_(std::move(format)), patience_(patience) {}

  // A stream begins. `details`: what its lines begin with if they are asked for.
  void add(const std::string& stream, std::string details);
  // Returns the latest time of the lines of an open stream, or an empty string if it has had none.
  const std::string& latestTime(const std::string& stream) const {
    return streams_.at(stream).latest;
  }
  // It has ended; what is held of it is still shown.
  void remove(const std::string& stream);
  // Bytes of it, cut anywhere. Throws std::runtime_error for what are no frames.
  void push(const std::string& stream, std::string_view bytes, Time now);
  // Whether so much of it is held that no more should be read.
  bool isFull(const std::string& stream) const;

  // What is to be shown now.
  std::string take(Time now);
  // When take() has more to give, unless more is pushed before; nothing while nothing is held.
  std::optional<Time> nextTake() const;

 private:
  struct Line {
    std::string at;  // RFC 3339, which is in the order of time
    char stream = 1;
    std::string text;
    Time until{0};
  };
  struct Stream {
    std::string details;
    std::string partial;
    std::string latest;
    std::deque<Line> lines;
    size_t bytes = 0;
    bool isOpen = true;
  };

  void pushLine(Stream& stream, char number, std::string_view line, Time now);

  LogFormat format_;
  Time patience_;
  std::map<std::string, Stream> streams_;
};

}  // namespace proxy
