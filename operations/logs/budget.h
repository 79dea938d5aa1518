#pragma once

// Decides which kept logs are deleted. Pure.

#include <map>
#include <string>
#include <vector>

#include "operations/logs/log_file.h"
#include "operations/logs/settings.h"

namespace logs {

using KeptLogs = std::map<std::string, KeptLog>;  // by the container's ID

// Returns those that are too old, and then the oldest of whichever service uses the most space, so
// that one service that floods its log does not displace the logs of the others.
std::vector<std::string> logsToDelete(const KeptLogs& all, const KeptLogSettings& settings,
                                      int64_t now);

}  // namespace logs
