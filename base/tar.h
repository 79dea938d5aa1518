#pragma once

// The headers of a tar archive, in the ustar format of POSIX. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace base {

inline constexpr size_t tarBlock =
    512;  // bytes; a header has one block, and the end of an archive two

struct TarHeader {
  static constexpr char file = '0', symbolicLink = '2', directory = '5';
  std::string name;
  uint64_t size = 0;
  char type = file;
};

// Returns the size of an entry's content with the zeros that fill its last block.
constexpr uint64_t paddedTarSize(uint64_t size) {
  return (size + tarBlock - 1) / tarBlock * tarBlock;
}

// Reads the first block of `bytes`. Returns nothing at the end of an archive, and for any other
// block that is not a header.
std::optional<TarHeader> parseTarHeader(std::string_view bytes);

// Appends an entry that belongs to root, with the mode 0755. Throws std::length_error if the name
// has more than 99 bytes.
void appendTarEntry(std::string& archive, std::string_view name, std::string_view content,
                    char type = TarHeader::file);
void appendTarEnd(std::string& archive);

}  // namespace base
