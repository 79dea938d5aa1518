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

// Every socket in a file like /proc/net/tcp or /proc/net/udp6 (proc(5)): its own port, and its
// state as two digits. Pure, as is listeningPorts().
void eachSocket(std::string_view table,
                const std::function<void(uint16_t port, std::string_view state)>& visit);
std::set<uint16_t> listeningPorts(std::string_view table);

// Of IPv4 and IPv6 alike; as far as the files can be read. Blocks for the time that takes.
HostPorts hostPorts();

}  // namespace ingress
