#pragma once

// Reads the counters of the host and of containers from /proc and /sys. It blocks, so it runs off
// the event loop. A file that cannot be read counts as empty.

#include <optional>
#include <string>
#include <vector>

#include "operations/monitoring/counters.h"
#include "operations/monitoring/running_container.h"

namespace monitoring {

// `root` precedes /proc and /sys, and is empty outside of tests. Disk space is that of the fullest
// file system among `directories`, and likewise inodes.
NodeCounters readNodeCounters(const std::string& root, const std::vector<std::string>& directories);

// Returns nothing if the container's process or cgroup does not exist.
std::optional<ContainerCounters> readContainerCounters(const std::string& root,
                                                       const RunningContainer& container);

}  // namespace monitoring
