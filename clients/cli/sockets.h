#pragma once

// Blocking sockets that no child process inherits. macOS cannot create such a socket in one step,
// so these functions and Process exclude each other.

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

#include "base/fd.h"

namespace cli {

// No socket is created while the result is held.
std::unique_lock<std::mutex> lockSocketCreation();

// Both return no descriptor on failure, and leave the cause in errno.
base::Fd openSocket(int family);
base::Fd acceptFrom(const base::Fd& listener);

// These throw std::system_error. A path that starts with "@" is in Linux's abstract namespace.
std::pair<base::Fd, base::Fd> openSocketPair();
base::Fd connectTo(const std::string& path);
base::Fd listenAt(const std::string& path);
// Listens on 127.0.0.1. Port 0 selects a free one.
base::Fd listenOnLoopback(uint16_t port);
uint16_t boundPortOf(const base::Fd& socket);

}  // namespace cli
