#pragma once

// The header of an HTTP/2 frame (RFC 9113, section 4.1). Pure.

#include <cstdint>
#include <string_view>

namespace proxy {

inline constexpr size_t frameHeaderSize = 9;

inline uint32_t readBigEndian(std::string_view bytes) {
  uint32_t number = 0;
  for (unsigned char each : bytes) number = number << 8U | each;
  return number;
}

}  // namespace proxy
