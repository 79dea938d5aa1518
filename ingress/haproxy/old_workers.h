#pragma once

// The workers that reloads have left behind. Each runs until its last connection ends, so their
// number needs a limit.

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ingress {

// Returns the old workers in the master's response to "show proc".
std::vector<pid_t> parseOldWorkers(std::string_view processes);

// Makes room for one more old worker within `limit`, by ending those with the fewest requests and
// sessions in progress. Returns how many of these it has cut. Blocks.
size_t endSurplusWorkers(const std::string& masterSocket, size_t limit);

}  // namespace ingress
