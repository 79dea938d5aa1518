#include "docker/loopback_address.h"

#include <arpa/inet.h>

#include <string>

namespace docker {

bool isLoopbackAddress(std::string_view ip) {
  constexpr unsigned char loopbackNet = 127;
  const std::string text(ip);
  in_addr four{};
  in6_addr six{};
  if (::inet_pton(AF_INET, text.c_str(), &four) == 1) return text.starts_with("127.");
  if (::inet_pton(AF_INET6, text.c_str(), &six) != 1) return false;
  return IN6_IS_ADDR_LOOPBACK(&six) ||
         (IN6_IS_ADDR_V4MAPPED(&six) && six.s6_addr[12] == loopbackNet);
}

}  // namespace docker
