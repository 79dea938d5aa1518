#pragma once

// HAProxy outlives droverd. If the state directory is deleted meanwhile, its sockets are gone, and
// it keeps the ports with routes that nothing updates.

#include <string>

namespace ingress {

// Ends the processes of this network namespace that were started with this master socket, and waits
// for that. Returns whether there were any. Blocks.
bool endOrphanedHaproxy(const std::string& masterSocket);

}  // namespace ingress
