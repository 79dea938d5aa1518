#include "storage/replication/frame.h"

#include <zstd.h>

#include <array>
#include <memory>
#include <stdexcept>
#include <utility>

#include "storage/replication/files.h"

namespace replication {

void throwMalformed(std::string_view what) {
  throw std::runtime_error("malformed change stream: " + std::string(what));
}

size_t writeFrame(int fd, FrameType type, std::string_view payload) {
  const std::string frame = encodeFrame(type, payload);
  writeFully(fd, frame);
  return frame.size();
}

std::optional<FrameHead> readFrameHead(int fd) {
  std::array<char, 5> head{};
  const size_t got = readFully(fd, head);
  if (got == 0) return std::nullopt;
  if (got < head.size()) throwMalformed("it ends within a frame");
  size_t size = 0;
  for (size_t i = 4; i > 0; i--) size = size << 8 | static_cast<uint8_t>(head[i]);
  if (size > maxFrame) throwMalformed("a frame is too large");
  return FrameHead{static_cast<FrameType>(head[0]), size};
}

std::optional<Frame> readFrame(int fd) {
  const std::optional<FrameHead> head = readFrameHead(fd);
  if (!head) return std::nullopt;
  Frame frame{head->type, std::string(head->size, '\0')};
  if (readFully(fd, frame.payload) < head->size) throwMalformed("it ends within a frame");
  return frame;
}

Frame nextFrame(int fd) {
  std::optional<Frame> frame = readFrame(fd);
  if (!frame) throw std::runtime_error("the change stream ended early");
  return std::move(*frame);
}

std::string expectFrame(int fd, FrameType type) {
  Frame frame = nextFrame(fd);
  if (frame.type != type) throwMalformed("unexpected frame");
  return std::move(frame.payload);
}

std::string compress(std::string_view bytes, int level) {
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(),
                                                                   ZSTD_freeCCtx);
  if (!context) throw std::bad_alloc();
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  const size_t size =
      ZSTD_compress2(context.get(), out.data(), out.size(), bytes.data(), bytes.size());
  if (ZSTD_isError(size)) throw std::runtime_error(ZSTD_getErrorName(size));
  out.resize(size);
  return out;
}

std::string decompress(std::string_view bytes) {
  const auto size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (size > maxFrame) throwMalformed("invalid compressed data");
  std::string out(size, '\0');
  if (ZSTD_decompress(out.data(), out.size(), bytes.data(), bytes.size()) != size)
    throwMalformed("invalid compressed data");
  return out;
}

void appendNumber(std::string& out, uint64_t number) {
  for (; number >= 0x80; number >>= 7) out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

void appendText(std::string& out, std::string_view text) {
  appendNumber(out, text.size());
  out.append(text);
}

uint64_t PayloadReader::number() {
  uint64_t value = 0;
  for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    value |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  throwMalformed("invalid number");
}

std::string_view PayloadReader::text() {
  const uint64_t size = number();
  if (size > rest_.size()) throwMalformed("a text is longer than its frame");
  return std::exchange(rest_, rest_.substr(size)).substr(0, size);
}

}  // namespace replication
