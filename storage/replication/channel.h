#pragma once

// How a worker process communicates. Frames arrive on `in` and leave on `out`. droverd reads lines
// such as "@scanned changed=3" from `status`.

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "storage/replication/files.h"
#include "storage/replication/frame.h"

namespace replication {

struct Channel {
  int in = 0, out = 1, status = 2;

  void report(std::string_view word,
              std::initializer_list<std::pair<const char*, uint64_t>> values = {}) const {
    std::string line = "@" + std::string(word);
    for (const auto& [name, value] : values)
      line.append(" ").append(name).append("=").append(std::to_string(value));
    writeFully(status, line + "\n");
  }

  // A command is a word and an optional number.
  std::pair<std::string, uint64_t> nextCommand() const {
    const std::string text = expectFrame(in, FrameType::command);
    const size_t space = std::min(text.find(' '), text.size());
    return {text.substr(0, space), std::strtoull(text.c_str() + space, nullptr, 10)};
  }
};

}  // namespace replication
