#pragma once

// Looks after the repositories that a volume has on the nodes.

#include <string>

#include "storage/jobs/snapshot_lists.h"

namespace storage {

// Returns the repository on that node. A new one starts as a copy of another node's.
base::Task<Repository> prepareRepository(Site& site, Volume volume, std::string node);
// Saves the directory `volume` in `parent` on that node.
base::Task<> saveSnapshot(Site& site, Volume volume, std::string node, std::string parent,
                          Snapshot snapshot, Progress progress);
// Saves the replica on that node. Returns false if it has no complete copy.
base::Task<bool> saveReplica(Site& site, Volume volume, std::string node, Snapshot snapshot);
// Frees the space of forgotten snapshots on the nodes that are up.
base::Task<> pruneRepositories(Site& site, Volume volume);

// ---- on the home

// Gives the replicas the snapshots that none of them has.
base::Task<> seedReplicas(Site& site, std::string id);
// Removes expired snapshots, and lets go of archives that have nothing of their own. It frees
// their space once a day, or at once with `isDiskFull`.
base::Task<> expireSnapshots(Site& site, std::string id, bool isDiskFull);

// Returns twelve hexadecimal digits.
// Whether an archive's files may be the only complete ones, apart from those on a healthy home.
bool needsEarlierCopies(const Site& site, const Volume& volume);

std::string newSnapshotId();
// Returns a name such as "PREFIX-20260131-120000".
std::string datedName(const std::string& prefix);

}  // namespace storage
