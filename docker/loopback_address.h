#pragma once

// Recognizes the host addresses of published ports that only the host itself can reach. Pure.

#include <string_view>

namespace docker {

// Returns whether the text is an IPv4 or IPv6 loopback address.
bool isLoopbackAddress(std::string_view ip);

}  // namespace docker
