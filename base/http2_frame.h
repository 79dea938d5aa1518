#pragma once

// HTTP/2 frames (RFC 9113, section 4.1). Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace base {

inline constexpr size_t frameHeaderSize = 9;

inline uint32_t readBigEndian(std::string_view bytes) {
  uint32_t number = 0;
  for (unsigned char each : bytes) number = number << 8U | each;
  return number;
}

inline std::string bigEndian32(uint32_t number) {
  return {static_cast<char>(number >> 24U), static_cast<char>(number >> 16U),
          static_cast<char>(number >> 8U), static_cast<char>(number)};
}

inline std::string http2Frame(uint8_t type, uint32_t stream, const std::string& payload) {
  return bigEndian32(static_cast<uint32_t>(payload.size())).substr(1) + static_cast<char>(type) +
         '\0' + bigEndian32(stream) + payload;
}

}  // namespace base
