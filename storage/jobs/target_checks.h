#pragma once

// Checks a volume's backups on its target, and repairs them from the snapshots on the nodes. A
// backup that cannot be repaired is marked as damaged, and stays until a user deletes it, because
// the missing files may come back. All of this runs on the home.

#include <string>

#include "storage/jobs/snapshot_lists.h"

namespace storage {

// Returns the volume's target. Throws base::ApiError unless this node may write to it now.
Target writableTarget(const Site& site, const Volume& volume);
// Returns the node that reads and writes the target for the volume.
std::string backupNodeOf(const Site& site, const Volume& volume);
[[noreturn]] void throwNoRepository(const Target& target, const Repository& repository);

struct CheckedBackups {
  SnapshotList backups;
  std::string repairs;  // a sentence, or empty
  std::string damage;   // the same, about what is still damaged
};
// For a caller that has the backup lock. `dataSubset` is as for Repository::check(). It updates the
// volume's status, and reports what it finds.
base::Task<CheckedBackups> checkBackups(Site& site, Volume volume, Target target,
                                        Repository repository, std::string dataSubset);

// Takes the lock, and checks all data, or else the next share of it. Returns a sentence, and
// throws if a backup is damaged.
base::Task<std::string> checkTarget(Site& site, std::string id, bool readsAll);

}  // namespace storage
