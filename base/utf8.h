#pragma once

// Checks, repairs and shortens UTF-8. Pure.

#include <cstddef>
#include <string>
#include <string_view>

namespace base {

// U+FFFD, which stands for a byte that is not UTF-8.
inline constexpr std::string_view replacementCharacter = "\xEF\xBF\xBD";

// Returns the size of the first character of `bytes`, or 0 if they do not start with valid UTF-8.
inline size_t characterSize(std::string_view bytes) {
  if (bytes.empty()) return 0;
  const unsigned first = static_cast<unsigned char>(bytes[0]);
  if (first < 0x80) return 1;
  const size_t size = first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
  if (first < 0xC2 || first > 0xF4 || size > bytes.size()) return 0;
  // The range of the second byte excludes overlong forms and surrogates (RFC 3629, section 4).
  unsigned low = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80;
  unsigned high = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF;
  for (size_t i = 1; i < size; i++, low = 0x80, high = 0xBF) {
    const unsigned next = static_cast<unsigned char>(bytes[i]);
    if (next < low || next > high) return 0;
  }
  return size;
}

// Returns the longest start of `bytes` that is valid UTF-8 without NUL.
inline std::string_view textPrefix(std::string_view bytes) {
  size_t end = 0;
  while (end < bytes.size() && bytes[end] != '\0') {
    const size_t size = characterSize(bytes.substr(end));
    if (size == 0) break;
    end += size;
  }
  return bytes.substr(0, end);
}

// Returns whether `bytes` is valid UTF-8 without NUL.
inline bool isText(std::string_view bytes) {
  return textPrefix(bytes).size() == bytes.size();
}

// Replaces each byte that is not UTF-8 with U+FFFD.
inline std::string repairedUtf8(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  while (!bytes.empty()) {
    const size_t size = characterSize(bytes);
    text += size ? bytes.substr(0, size) : replacementCharacter;
    bytes.remove_prefix(size ? size : 1);
  }
  return text;
}

// Returns at most `limit` bytes of `text`, and never a part of a character.
inline std::string_view truncatedUtf8(std::string_view text, size_t limit) {
  if (text.size() <= limit) return text;
  while (limit > 0 && (static_cast<unsigned char>(text[limit]) & 0xC0) == 0x80) limit--;
  return text.substr(0, limit);
}

}  // namespace base
