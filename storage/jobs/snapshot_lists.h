#pragma once

// Finds the snapshots of a volume on the nodes and on backup targets.

#include <string>
#include <vector>

#include "storage/jobs/targets.h"

namespace storage {

enum class Places : uint8_t { nodes, targets, all };

// Adds them to `all`. `warnings` gets a line for each place that cannot be asked.
base::Task<> listSnapshots(Site& site, Volume volume, Places places, SnapshotList& all,
                           std::vector<std::string>& warnings);
// Sets Snapshot::lackedBy where another volume of a snapshot's group has it in none of the places.
// Where a node or a target does not respond, it does so only with `assumesWorst`, and returns
// warnings.
base::Task<std::vector<std::string>> markPartial(Site& site, Volume volume, Places places,
                                                 SnapshotList& all, bool assumesWorst = false);
// Returns those of `all` that neither its policy keeps, nor that of another volume of its group,
// and that no unfinished restore reads.
base::Task<SnapshotList> expiredIn(Site& site, Volume volume, Places places, SnapshotList all);
// Throws base::ApiError if an unfinished restore reads that snapshot of the volume.
void refuseSnapshotInUse(const Site& site, const Volume& volume, const std::string& snapshotId);
// Removes them from every node that has them.
base::Task<> forgetSnapshots(Site& site, std::string volumeId, SnapshotList snapshots);

}  // namespace storage
