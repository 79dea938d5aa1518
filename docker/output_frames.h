#pragma once

// Takes the output of a container or of a command apart. The engine sends it in frames with a
// header of 8 bytes, or without frames if the container has a terminal. Pure.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace docker {

class OutputFrames {
 public:
  // Gets a whole frame, or a line of a terminal. A very long one comes in parts.
  using Take = std::function<void(bool isStderr, std::string_view bytes)>;
  explicit OutputFrames(Take take) : take_(std::move(take)) {}

  // `bytes` may be cut anywhere. A terminal's output must not start with the bytes 0 to 3.
  void push(std::string_view bytes);
  // Passes on the last line of a terminal.
  void end();

 private:
  size_t takeFrames(std::string_view bytes);
  size_t takeLines(std::string_view bytes);

  Take take_;
  std::optional<bool> hasFrames_;
  std::string rest_;
  size_t left_ = 0;  // of a frame whose header was read
  bool isStderr_ = false;
};

}  // namespace docker
