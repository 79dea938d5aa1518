#pragma once

// Redirects a container's UDP queries from the engine's embedded DNS server to a socket in the
// container's network namespace. The rules are harmless without that socket, so they are never
// removed. The owner of the socket controls them by what it sends:
//
// - A response to a client appears to come from the embedded server.
// - A query that is sent back to its client goes on to the embedded server instead.
// - A datagram to the socket's own address renews the lease. Without a lease, or once the socket
//   is closed, all queries go to the embedded server.

#include <chrono>
#include <string>
#include <string_view>

#include "base/fd.h"

namespace dns {

constexpr std::chrono::seconds redirectLease(2);

// Returns the socket for the namespace at `sandbox`. Uses the helper if it listens, and otherwise
// needs CAP_SYS_ADMIN. Blocks. Throws std::runtime_error.
base::Fd openRedirect(const std::string& sandbox);
void renewRedirect(const base::Fd& socket);
// Returns whether the rules redirect such a message. Any other must not be sent back.
bool isRedirected(std::string_view message);
// Ends the redirect at once, and passes the queries that are waiting to the embedded server.
void endRedirect(const base::Fd& socket);

// `droverd dns-helper`: receives a network namespace on the unix socket that is its standard
// input, and responds with the socket. It reads nothing else. Returns the exit status.
int helperCommand();

}  // namespace dns
