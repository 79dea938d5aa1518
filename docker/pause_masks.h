#pragma once

// Hides the pauses that droverd takes for snapshots. Otherwise DNS, published ports and recovery
// would react to each of them. An engine also reports a container as unhealthy from a pause until
// its next health check. Pure.

#include <map>
#include <string>
#include <string_view>

namespace docker {

struct PauseMask {
  bool isPaused = false;
  std::string health;  // the verdict before the pause; empty without a health check
};
using PauseMasks = std::map<std::string, PauseMask, std::less<>>;  // by container ID

// Returns whether it is the event of a masked pause, or of its end.
bool isMaskedEvent(std::string_view event, const PauseMasks& masks);

// Returns an engine's list of containers with the masks applied, and without internal containers.
std::string maskedList(std::string list, const PauseMasks& masks);

// Returns the health in an inspection, without the effect of a pause. Only failed checks in a row,
// as many as the check allows, make a container unhealthy.
std::string healthDespitePause(std::string_view inspection);

// Applies that to an inspection. With `isPaused`, it also shows the container as running.
std::string maskedInspection(std::string inspection, bool isPaused);

}  // namespace docker
