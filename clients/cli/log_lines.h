#pragma once

// Decodes the stream of GET /drover/logs. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace cli {

struct LogLine {
  bool isStderr = false;
  std::string time, container, node;
  std::string text;  // without its line end
};

class LogDecoder {
 public:
  // Takes bytes that may be cut anywhere, from a stream with timestamps. Throws
  // std::runtime_error for a frame that is too large.
  std::vector<LogLine> push(std::string_view bytes);

 private:
  std::string partial_;
};

}  // namespace cli
