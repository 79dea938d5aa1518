#pragma once

// Keeps the containers on other nodes from using a shared volume during a snapshot or a restore.
// These functions ignore volumes that are not shared.

#include <vector>

#include "storage/worker/site.h"

namespace storage {

enum class Use : uint8_t { any, writing };

// Throws base::ApiError if a container that this node cannot reach may be using one of the volumes.
// A container continues to run while only its droverd is down, or its host is cut off.
base::Task<> refuseUnreachableUsers(Site& site, std::vector<Volume> volumes, Use use);
// Throws likewise, and if a container on any node is using one of them. The engine of another node
// can restart during an operation, and then applies the restart policies.
base::Task<> requireUnusedIfShared(Site& site, std::vector<Volume> volumes, Use use);
// Throws base::ApiError if a writer with a `pre` hook was running on a node that is down.
void refuseUnreachableHooks(const Site& site, const Volume& volume);

// Tells the other nodes to delay the starts of the volumes' containers, and waits until they know.
base::Task<> delayRemoteStarts(Site& site, std::vector<Volume> volumes);
void allowRemoteStarts(Site& site, const std::vector<Volume>& volumes);
// Whether a node that is up has asked for that delay.
bool areStartsDelayed(const Site& site, const Volume& volume);

}  // namespace storage
