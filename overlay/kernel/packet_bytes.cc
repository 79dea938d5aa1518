#include "overlay/kernel/packet_bytes.h"

namespace overlay {

std::string bytes(std::initializer_list<uint16_t> numbers) {
  std::string text;
  for (uint16_t each : numbers)
    text.append({static_cast<char>(each >> 8), static_cast<char>(each & 0xff)});
  return text;
}

std::string bytes(const Mac& mac) {
  return {mac.begin(), mac.end()};
}

std::string bytes(const Address& address) {
  std::string text;
  for (int shift = address.bits - 8; shift >= 0; shift -= 8)
    text.push_back(static_cast<char>(address.number >> shift));
  return text;
}

uint16_t checksum(std::string_view data) {
  uint32_t sum = 0;
  for (size_t i = 0; i + 1 < data.size(); i += 2)
    sum += static_cast<uint32_t>(static_cast<uint8_t>(data[i]) << 8 |
                                 static_cast<uint8_t>(data[i + 1]));
  while (sum >> 16) sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<uint16_t>(~sum);
}

}  // namespace overlay
