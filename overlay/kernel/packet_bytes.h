#pragma once

// The fields of a packet, in network byte order. Pure.

#include <initializer_list>
#include <string>
#include <string_view>

#include "overlay/kernel/tunnel.h"

namespace overlay {

std::string bytes(std::initializer_list<uint16_t> numbers);
std::string bytes(const Mac& mac);
std::string bytes(const Address& address);

// The Internet checksum (RFC 1071) of an even number of bytes.
uint16_t checksum(std::string_view data);

}  // namespace overlay
