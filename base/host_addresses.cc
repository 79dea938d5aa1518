#include "base/host_addresses.h"

#include <netdb.h>

#include <utility>

#include "base/offload.h"

namespace base {
namespace {

// Blocks.
std::vector<std::string> resolveHost(const std::string& host) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  std::vector<std::string> addresses;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return addresses;
  for (const addrinfo* each = found; each; each = each->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0,
                      NI_NUMERICHOST) == 0)
      addresses.emplace_back(text);
  }
  ::freeaddrinfo(found);
  return addresses;
}

}  // namespace

Task<std::vector<std::string>> addressesOfHost(Loop& loop, std::string host) {
  auto resolve = [host] { return resolveHost(host); };
  co_return co_await offload(loop, std::move(resolve));
}

}  // namespace base
