#include "docker/output_frames.h"

#include <algorithm>
#include <cstdint>

namespace docker {
namespace {

constexpr size_t frameHeaderSize = 8, maxOutputPart = 256 * 1024;

}  // namespace

void OutputFrames::push(std::string_view bytes) {
  if (bytes.empty()) return;
  if (!hasFrames_) hasFrames_ = static_cast<uint8_t>(bytes[0]) <= 3;
  rest_.append(bytes);
  rest_.erase(0, *hasFrames_ ? takeFrames(rest_) : takeLines(rest_));
}

size_t OutputFrames::takeFrames(std::string_view bytes) {
  for (size_t used = 0;;) {
    const std::string_view rest = bytes.substr(used);
    const size_t needed = left_ == 0 ? frameHeaderSize : std::min(left_, maxOutputPart);
    if (rest.size() < needed) return used;
    used += needed;
    if (left_ > 0) {
      left_ -= needed;
      take_(isStderr_, rest.substr(0, needed));
      continue;
    }
    isStderr_ = rest[0] >= 2;
    for (size_t i = 4; i < frameHeaderSize; i++) left_ = left_ << 8 | static_cast<uint8_t>(rest[i]);
  }
}

size_t OutputFrames::takeLines(std::string_view bytes) {
  for (size_t used = 0;;) {
    const std::string_view rest = bytes.substr(used, maxOutputPart);
    const size_t end = rest.find('\n');
    if (end == rest.npos && rest.size() < maxOutputPart) return used;
    const std::string_view line = end == rest.npos ? rest : rest.substr(0, end + 1);
    take_(false, line);
    used += line.size();
  }
}

void OutputFrames::end() {
  if (hasFrames_ == false && !rest_.empty()) take_(false, rest_);
  rest_.clear();
}

}  // namespace docker
