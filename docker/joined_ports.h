#pragma once

// The ports of a replica whose host has published them for another replica already.
//
// The engine publishes each on a port of its choice at 127.66.H.L, where H and L are the bytes of
// the port that the client asked for. Every node can thus read that port from the container's
// record, and the routing mesh serves it. 127.67.H.L says that the client has named the address
// 0.0.0.0, which excludes IPv6. Clients see what they asked for. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace docker {

std::string joinedPortAddress(uint16_t port, bool excludesIpv6 = false);
bool isJoinedWithoutIpv6(std::string_view address);
// Returns nothing for any other address.
std::optional<uint16_t> joinedPortOf(std::string_view address);

// Returns a list, an inspection or a HostConfig with each such port as the client gave it.
std::string withGivenPorts(std::string json);

}  // namespace docker
