#pragma once

// `droverd hold-sockets PATH`: a small process that keeps listening sockets open while droverd
// restarts. A bind mount refers to a socket's inode, and a socket that is bound again has a new
// one. The holder ends when its control socket at PATH is removed.

#include <string>
#include <vector>

#include "base/fd.h"

namespace proxy {

// Returns as soon as the holder listens in the background. Throws std::runtime_error.
int holdSocketsCommand(const std::string& controlPath);

// Both block. Returns the holder's sockets, or none if no holder runs.
std::vector<base::Fd> takeHeldSockets(const std::string& controlPath);
// Starts a holder unless one runs, and gives it copies of `sockets`. Throws std::runtime_error.
void holdSockets(const std::string& controlPath, const std::vector<base::Fd>& sockets);

}  // namespace proxy
