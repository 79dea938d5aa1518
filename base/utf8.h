#pragma once

// Checks and shortens UTF-8. Pure.

#include <cstddef>
#include <string_view>

namespace base {

// Returns the longest start of `bytes` that is valid UTF-8 without NUL.
inline std::string_view textPrefix(std::string_view bytes) {
  size_t end = 0;
  while (end < bytes.size()) {
    const unsigned first = static_cast<unsigned char>(bytes[end]);
    const size_t size = first < 0x80 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    if (first == 0 || (first >= 0x80 && first < 0xC2) || first > 0xF4 || size > bytes.size() - end)
      break;
    // The range of the second byte excludes overlong forms and surrogates (RFC 3629, section 4).
    unsigned low = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80;
    unsigned high = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF;
    for (size_t i = 1; i < size; i++, low = 0x80, high = 0xBF) {
      const unsigned next = static_cast<unsigned char>(bytes[end + i]);
      if (next < low || next > high) return bytes.substr(0, end);
    }
    end += size;
  }
  return bytes.substr(0, end);
}

// Returns whether `bytes` is valid UTF-8 without NUL.
inline bool isText(std::string_view bytes) {
  return textPrefix(bytes).size() == bytes.size();
}

}  // namespace base
