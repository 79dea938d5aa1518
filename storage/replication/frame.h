#pragma once

// The frames on a worker's stdin and stdout, and in its files: a type byte, a 32-bit length in
// little-endian order, and the payload. droverd itself writes only commands and dumps.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace replication {

enum class FrameType : char {
  command = 'c',     // droverd to a worker: text
  hello = 'h',       // sender to receiver: hash seed, and the token of the sender's index
  current = 'u',     // receiver to sender: the index describes the replica
  index = 'i',       // a compressed part of an index
  operations = 'o',  // a compressed batch of operations
  end = 'e',         // of an index or of a pass
  data = 'd',        // droverd to a worker: a part of a dump, which `end` completes
  commit = 'm',      // sender to receiver: token, sequence number, and age in milliseconds
};

inline constexpr size_t maxFrame = 4 * 1024 * 1024;  // bytes of payload, also when decompressed

struct FrameHead {
  FrameType type;
  size_t size;  // of the payload
};
struct Frame {
  FrameType type;
  std::string payload;
};

inline std::string encodeFrame(FrameType type, std::string_view payload) {
  std::string frame(1, static_cast<char>(type));
  for (int shift = 0; shift < 32; shift += 8) frame += static_cast<char>(payload.size() >> shift);
  return frame.append(payload);
}

// Returns the number of bytes written.
size_t writeFrame(int fd, FrameType type, std::string_view payload = {});
// Returns nothing at the end of the input. Throws for a frame that is incomplete or too large.
std::optional<Frame> readFrame(int fd);
// The same, but it leaves the payload unread.
std::optional<FrameHead> readFrameHead(int fd);
// The same, but throws at the end of the input.
Frame nextFrame(int fd);
// Returns the payload of the next frame. Throws if it has another type.
std::string expectFrame(int fd, FrameType type);

// zstd, with a checksum. A negative level is faster.
std::string compress(std::string_view bytes, int level = 1);
std::string decompress(std::string_view bytes);

// Numbers in a payload are LEB128. A text is its length and its bytes.
void appendNumber(std::string& out, uint64_t number);
void appendText(std::string& out, std::string_view text);

// Throws if the payload ends early.
class PayloadReader {
 public:
  explicit PayloadReader(std::string_view payload) : rest_(payload) {}
  bool atEnd() const { return rest_.empty(); }
  uint64_t number();
  std::string_view text();

 private:
  std::string_view rest_;
};

[[noreturn]] void throwMalformed(std::string_view what);

}  // namespace replication
