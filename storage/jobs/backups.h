#pragma once

// Copies the snapshots of a group of volumes to their backup targets.

#include <map>
#include <string>
#include <vector>

#include "storage/jobs/snapshots.h"
#include "storage/jobs/target_checks.h"

namespace storage {

class Backups {
 public:
  Backups(Site& site, Snapshots& snapshots);

  // Takes a snapshot of the group, copies it for each volume that has a target, and removes expired
  // backups. It takes none if no volume of `due` can reach its target. A scheduled backup that is
  // repeated copies the snapshot of an earlier attempt. Returns the snapshot's ID, and reports
  // errors to the volumes that have them.
  base::Task<std::string> backUp(std::vector<Volume> group, std::vector<std::string> due,
                                 Snapshot kind, Progress progress);
  // Deletes a backup from the volume's targets. Returns false if they have none of that name.
  base::Task<bool> forget(Volume volume, std::string reference);

 private:
  using Failures = std::vector<std::pair<Volume, std::string>>;
  base::Task<> failIfAny(Failures failures, bool namesVolume);
  base::Task<std::string> noteFailure(std::string request);
  base::Task<> probe(Volume volume);
  base::Task<> callHome(Volume volume, std::string operation, std::string snapshot, bool isAlone);
  base::Task<std::string> copyHere(std::string request);
  base::Task<std::string> expireHere(std::string request);
  base::Task<> open(Repository& repository, Volume volume, Target target);
  base::Task<> expire(Repository repository, Volume volume, SnapshotList all);

  Site& site_;
  Snapshots& snapshots_;
  std::map<std::string, base::Time>
      dueSince_;  // of a backup that has not succeeded, by first volume
};

}  // namespace storage
