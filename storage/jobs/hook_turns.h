#pragma once

// Lets one snapshot at a time use the hooks of a container. Otherwise the `post` of one snapshot
// would undo the `pre` of another, which can be on another node, or retry an interrupted one.

#include <string>
#include <vector>

#include "storage/worker/site.h"
#include "storage/worker/transfer.h"

namespace storage {

// The prefix of the files and cluster markers that record the `post` hooks that are owed.
inline constexpr const char* hookMarkers = "hooks-";

// Returns the ID of the container that has taken this one's place, or else its own. The next task
// in the same slot takes the place of a task.
std::string replacementOf(const Site& site, const std::string& id);

// Runs `work` when no other snapshot uses the hooks of the volumes' writers, and none of them is
// owed a `post`. The parts of one snapshot share their turn. Throws if it has waited for 15
// minutes.
base::Task<> inHookTurn(Site& site, std::string snapshotId, std::vector<Volume> volumes,
                        Progress progress, base::Task<> work);
// Whether a snapshot on a node that is up has the turn for this container.
bool isHookTurnTaken(const Site& site, const std::string& container);

}  // namespace storage
