#pragma once

// The containers that are not running now, but that storage will start. A prune must spare them.

#include <string>

#include "storage/worker/site.h"

namespace storage {

// Whether there are such containers, or a scheduled snapshot can stop one at any moment.
bool mayHaveStoppedContainers(const Site& site);
// Whether a snapshot, a restore, a move, the remedy for a loss or a kept restart policy will start
// the container with this ID.
bool willBeStarted(const Site& site, const std::string& id);
// Whether such a container, on any node, is connected to a network that has this name or ID.
bool willUseNetwork(const Site& site, const std::string& name, const std::string& id);

}  // namespace storage
