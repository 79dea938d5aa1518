#pragma once

// The ports at which processes of this host listen, as the kernel lists them.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace ingress {

// By protocol: "tcp" or "udp".
using HostPorts = std::set<std::pair<std::string, uint16_t>>;

struct HostListeners {
  HostPorts outside;   // on an address that other machines can reach
  HostPorts loopback;  // on 127.0.0.0/8 or ::1
  bool operator==(const HostListeners&) const = default;
};

struct ListedSocket {
  uint16_t port = 0;       // its own
  std::string_view state;  // two digits
  bool isLoopback = false;
};
// Every socket in a file like /proc/net/tcp or /proc/net/udp6 (proc(5)). Pure, as is
// listeningPorts().
void eachSocket(std::string_view table, const std::function<void(const ListedSocket&)>& visit);
std::set<uint16_t> listeningPorts(std::string_view table);

// Of IPv4 and IPv6 alike; as far as the files can be read. Blocks for the time that takes.
HostListeners hostListeners();
// The same, on any address.
HostPorts hostPorts();

}  // namespace ingress
