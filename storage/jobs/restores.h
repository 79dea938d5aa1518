#pragma once

// Writes a snapshot into a volume whose home is this node. The volume's object records each phase,
// so a restore that was interrupted is finished or undone.

#include <string>
#include <vector>

#include "storage/jobs/restore_sources.h"

namespace storage {

class Restores {
 public:
  explicit Restores(Site& site) : site_(site) {}

  // Continues the restore that the object records, if there is one.
  base::Task<> resume(std::string id, Progress progress);
  // Removes the files that an interrupted rollback has staged, as far as the nodes respond.
  base::Task<> discardLeftovers(Volume volume);

  // ---- its steps, for a rollback

  // A snapshot's files in a directory of a worker.
  struct Staged {
    Repository repository;
    std::string directory;
    std::string exclusions;  // of the snapshot, whose restore must not delete what it has left out
  };
  // The caller holds the volume's stagingLock until it has discarded the files.
  base::Task<Staged> stage(std::string id, RestoreSource source, Progress progress);
  base::Task<> discard(Staged staged);
  // Throws unless the volume's disk can take the changes. `size` is that of the snapshot.
  base::Task<> requireRoom(Volume volume, Staged staged, uint64_t size);
  // Commits or aborts the restore of a whole group, unless that is decided. Returns whether it is
  // committed, and then takes this volume to the phase `writing`.
  base::Task<bool> decide(std::string id, bool commits);
  // Records that the volume is lost, and that its copies are saved, so that write() may replace
  // whatever the home has.
  base::Task<> acceptHome(std::string id);
  base::Task<> write(std::string id, Staged staged, Progress progress);
  // Starts the containers again, and ends the restore.
  base::Task<> conclude(std::vector<std::string> ids);

 private:
  base::Task<> resumeLocked(std::string id, Progress progress);
  // Whether another volume of its group is not written yet. Throws if one gets another snapshot.
  base::Task<bool> awaitsOthers(Volume volume);
  base::Task<> finishStops(std::string id, std::vector<Follower> containers);
  base::Task<> writeAgain(Volume volume, Progress progress);
  base::Task<> restoreDirectly(Volume volume, RestoreSource source, Progress progress);
  base::Task<> edit(std::string id, std::function<void(Volume&, Restore&)> change);
  base::Task<> markWritten(std::string id);

  Site& site_;
};

}  // namespace storage
