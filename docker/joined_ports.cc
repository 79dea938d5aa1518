#include "docker/joined_ports.h"

#include <arpa/inet.h>

namespace docker {
namespace {

constexpr std::string_view joinedPrefix = "127.66.", ipv4OnlyPrefix = "127.67.",
                           commonPrefix = "127.6";

// Returns the end of the digits that start at `from`.
size_t endOfDigits(std::string_view json, size_t from) {
  return std::min(json.find_first_not_of("0123456789", from), json.size());
}

}  // namespace

bool isJoinedWithoutIpv6(std::string_view address) {
  return address.starts_with(ipv4OnlyPrefix);
}

std::string joinedPortAddress(uint16_t port, bool excludesIpv6) {
  return std::string(excludesIpv6 ? ipv4OnlyPrefix : joinedPrefix) + std::to_string(port >> 8) +
         "." + std::to_string(port & 0xff);
}

std::optional<uint16_t> joinedPortOf(std::string_view address) {
  in_addr parsed{};
  if ((!address.starts_with(joinedPrefix) && !isJoinedWithoutIpv6(address)) ||
      ::inet_pton(AF_INET, std::string(address).c_str(), &parsed) != 1)
    return std::nullopt;
  return static_cast<uint16_t>(ntohl(parsed.s_addr));
}

// Engines write the members of both forms in the order of Go's structs, without white space:
//   {"HostIp":"A","HostPort":"P"} and {"IP":"A","PrivatePort":N,"PublicPort":P,"Type":"tcp"}
std::string withGivenPorts(std::string json) {
  constexpr std::string_view hostPort = R"(","HostPort":")", privatePort = R"(","PrivatePort":)",
                             publicPort = R"(,"PublicPort":)";
  const std::string_view text = json;
  std::string shown;
  size_t copied = 0;
  for (size_t at = text.find(commonPrefix); at != text.npos; at = text.find(commonPrefix, at + 1)) {
    const size_t end = std::min(text.find('"', at), text.size());
    const std::optional<uint16_t> port =
        joinedPortOf(text.substr(at, std::min(end - at, sizeof "127.66.255.255")));
    const std::string_view before = text.substr(0, at);
    size_t number = 0;  // where the engine's port starts
    if (before.ends_with(R"({"HostIp":")") && text.substr(end).starts_with(hostPort)) {
      number = end + hostPort.size();
    } else if (before.ends_with(R"({"IP":")") && text.substr(end).starts_with(privatePort)) {
      const size_t next = endOfDigits(text, end + privatePort.size());
      const size_t value = next + publicPort.size();
      if (text.substr(next).starts_with(publicPort) && endOfDigits(text, value) > value)
        number = value;
    }
    if (!port || number == 0) continue;
    const bool hasAddress =
        endOfDigits(text, number) > number || isJoinedWithoutIpv6(text.substr(at));
    shown.append(text, copied, at - copied).append(hasAddress ? "0.0.0.0" : "");
    shown.append(text, end, number - end).append(std::to_string(*port));
    copied = endOfDigits(text, number);
  }
  if (copied == 0) return json;
  return shown.append(text, copied);
}

}  // namespace docker
