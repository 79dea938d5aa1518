#pragma once

#include <string_view>

namespace orchestrator {

// A node has this record for each of its containers that a snapshot has stopped and not yet started
// again. A container that replaces such a container must be started.
inline constexpr std::string_view stoppedRecords = "stopped/";

}  // namespace orchestrator
