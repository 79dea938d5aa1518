#pragma once

// How many clients are connected to a container of this host: counted at its own sockets, since the
// host's conntrack does not see what comes from others by the fast path
// (overlay/kernel/fast_path.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace ingress {

// Connections in a file like /proc/PID/net/tcp (proc(5)) to ports on which somebody listens there,
// as long as there is something to be said. Those that the container made do not count. Pure.
size_t clientsIn(std::string_view table);

// `process`: any one of the container's, by its id on this host. Nothing if that is gone or hidden.
// Blocks for the time that reading takes.
std::optional<size_t> clientsOf(int64_t process);

}  // namespace ingress
