#pragma once

// `droverd pause-guard ENGINE_SOCKET MARKER MILLISECONDS CONTAINER...`: the process that pauses
// containers for a snapshot. It resumes them when its stdin ends or the time is up, so they do not
// depend on droverd to stay alive. It then removes the file MARKER.
//
// It prints "paused" or "error MESSAGE", and at last "resumed MILLISECONDS" or "expired".

#include <string>
#include <vector>

#include "base/fd.h"

namespace storage {

int pauseGuardCommand(const std::vector<std::string>& arguments);

// Starts it, and returns a non-blocking socket that is its stdin and stdout. Blocks briefly.
base::Fd startPauseGuard(std::vector<std::string> arguments);

}  // namespace storage
