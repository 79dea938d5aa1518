#include "storage/replication/file_diff.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "storage/replication/files.h"

namespace replication {
namespace {

// Preallocated files consist mostly of zeros, so these are skipped in large steps.
std::string_view withoutTrailingZeros(std::string_view bytes) {
  static constexpr std::array<char, 256> zeros{};
  while (bytes.ends_with(std::string_view(zeros.data(), zeros.size())))
    bytes.remove_suffix(zeros.size());
  return bytes.substr(0, bytes.find_last_not_of('\0') + 1);
}

}  // namespace

uint64_t FileDiff::update(const Source& source, Inode& inode, bool isOpen) {
  source_ = source;
  isOpen_ = isOpen;
  before_ = std::move(inode.blocks);
  after_ = {};
  after_.reserve(before_.size());
  next_ = 0;
  uint64_t readBytes = 0;
  if (inode.size != source.size) openFile();
  for (uint64_t offset = 0; offset < source.size; offset += buffer_.size()) {
    if (source.size > buffer_.size()) {
      const off_t data = ::lseek(source.fd, static_cast<off_t>(offset), SEEK_DATA);
      if (data < 0 && errno == ENXIO) break;
      if (data > 0) offset = static_cast<uint64_t>(data) / blockSize * blockSize;
      if (offset >= source.size) break;
    }
    const std::span chunk(buffer_.data(), std::min<uint64_t>(buffer_.size(), source.size - offset));
    // A file that shrinks meanwhile gets a new ctime, so the next pass corrects these zeros.
    std::fill(chunk.begin() + static_cast<ptrdiff_t>(readFullyAt(source.fd, chunk, offset)),
              chunk.end(), '\0');
    readBytes += chunk.size();
    for (size_t at = 0; at < chunk.size(); at += blockSize)
      compareBlock((offset + at) / blockSize,
                   {chunk.data() + at, std::min(blockSize, chunk.size() - at)});
  }
  eraseBlocksBefore((source.size + blockSize - 1) / blockSize);

  // A write on the replica changes the mtime there, and clears setuid bits.
  const uint64_t attributes = digestOf(source.attributes, seed_);
  if (isOpen_ || attributes != inode.attributes)
    out_.add({Operation::Kind::attributes, source.path, 0, 0, source.attributes});
  inode.attributes = attributes;
  inode.size = source.size;
  inode.blocks = std::move(after_);
  return readBytes;
}

// Without its trailing zeros, a block keeps its hash when the file is extended.
void FileDiff::compareBlock(uint64_t number, std::string_view bytes) {
  const std::string_view content = withoutTrailingZeros(bytes);
  if (content.empty()) return;
  eraseBlocksBefore(number);
  after_.push_back({number, hashBlock(content, seed_)});
  const bool isKnown = next_ < before_.size() && before_[next_].number == number;
  if (isKnown && before_[next_++] == after_.back()) return;
  openFile();
  out_.add({Operation::Kind::data, {}, 0, number * blockSize, bytes});
}

void FileDiff::eraseBlocksBefore(uint64_t number) {
  for (; next_ < before_.size() && before_[next_].number < number; next_++) {
    const uint64_t offset = before_[next_].number * blockSize;
    openFile();
    out_.add({Operation::Kind::hole, {}, std::min(blockSize, source_.size - offset), offset});
  }
}

void FileDiff::openFile() {
  if (!std::exchange(isOpen_, true))
    out_.add({Operation::Kind::updateFile, source_.path, source_.size});
}

}  // namespace replication
