#pragma once

// Lets one snapshot at a time use the hooks of a container. Otherwise the `post` of one snapshot
// would undo the `pre` of another, which can be on another node, or retry an interrupted one.

#include <string>
#include <vector>

#include "storage/model/snapshot.h"
#include "storage/worker/site.h"
#include "storage/worker/transfer.h"

namespace storage {

// Waits until no other snapshot uses the hooks of the volumes' writers, and none of them is owed a
// `post`. Throws after 15 minutes. Call it before taking locks, so that the wait delays no sync.
base::Task<> awaitFreeHooks(Site& site, std::string snapshotId, std::vector<Volume> volumes,
                            Progress progress);
// Waits likewise, and runs `work` while this snapshot has the turn. Its parts share the turn, and
// only one of them runs the hooks of each container. `snapshot.with` lists the volumes of all
// parts.
base::Task<> inHookTurn(Site& site, Snapshot snapshot, std::vector<Volume> volumes,
                        Progress progress, base::Task<> work);
// Whether another part of this node's snapshot runs the container's hooks.
bool leavesHooksToOtherPart(const Site& site, const std::string& container);
// Whether it does so for any container.
bool dependsOnOtherPart(const Site& site, const std::string& snapshotId);
// Runs `capture`, and waits until the parts that depend on this part's hooks have also captured.
// Throws if the hooks that this part depends on may have ended during its capture.
base::Task<> captureWithOtherParts(Site& site, std::string snapshotId, base::Task<> capture);
// Whether a snapshot on a node that is up has the turn for this container.
bool isHookTurnTaken(const Site& site, const std::string& container);

}  // namespace storage
