#include "ingress/routing/external_hosts.h"

#include <netdb.h>

#include <algorithm>
#include <memory>
#include <optional>

#include "overlay/model/address.h"

namespace ingress {
namespace {

constexpr size_t maxAddresses = 32;  // of one host

bool isForHostAlone(const overlay::Address& address) {
  // "::/80" holds ::1 and the addresses of IPv4 in the form of IPv6.
  const auto subnets = {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "::/80", "fe80::/10"};
  return std::any_of(subnets.begin(), subnets.end(), [&](const char* each) {
    return overlay::Subnet::parse(each)->contains(address);
  });
}

// Those of the family that the resolver prefers (RFC 6724). Nothing if it does not answer.
std::optional<std::vector<std::string>> lookUp(const std::string& host) {
  addrinfo hints{}, *first = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) == EAI_AGAIN) return std::nullopt;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> found(first, ::freeaddrinfo);
  std::vector<std::string> addresses;
  for (const addrinfo* each = first; each && addresses.size() < maxAddresses;
       each = each->ai_next) {
    char text[NI_MAXHOST] = "";
    ::getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
    std::optional<overlay::Address> address = overlay::Address::parse(text);
    if (address && each->ai_family == first->ai_family && !isForHostAlone(*address))
      addresses.push_back(address->text());
  }
  std::sort(addresses.begin(), addresses.end());
  return addresses;
}

}  // namespace

HostAddresses lookUpHosts(const std::set<std::string>& hosts, HostAddresses before) {
  HostAddresses all;
  for (const std::string& each : hosts) all[each] = lookUp(each).value_or(before[each]);
  return all;
}

}  // namespace ingress
