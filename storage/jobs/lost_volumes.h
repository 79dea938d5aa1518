#pragma once

// What the home does with a volume that is lost (storage/model/loss.h).

#include <string>
#include <vector>

#include "storage/jobs/snapshots.h"

namespace storage {

// Returns the first lost volume of its group on its home, or nullptr.
const Volume* lostInGroup(const Site& site, const Volume& volume);
// Stops the containers that run on what has replaced the volume, and records them.
base::Task<> stopUsersOfLost(Site& site, std::string id);

// Throws unless a replica of each volume that has one can be saved.
void requireReachableReplicas(const Site& site, const std::vector<Volume>& volumes);
// Saves the newest copies of the volumes as `snapshot`, whose `with` has all of them. Returns
// whether there was a replica. The caller has the snapshot and capture locks.
base::Task<bool> saveReplicas(Site& site, std::vector<Volume> volumes, Snapshot snapshot);
// Saves the files that the home has in place of the volume as a diverged snapshot, unless there are
// none. Returns whether it did.
base::Task<bool> saveSuccessor(Site& site, Volume volume, Snapshot snapshot);

// Continues with the files that the home has, after saving the replicas. Returns a sentence.
base::Task<std::string> acceptLost(Site& site, std::string id, bool isAdmin, Progress progress);

}  // namespace storage
