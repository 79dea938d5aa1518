#pragma once

// Restores a snapshot into a volume whose home is this node. The volume's object records each
// phase, so a restore that was interrupted is finished or undone.

#include <string>

#include "storage/jobs/backups.h"

namespace storage {

// A snapshot, and the volume that it is of.
struct RestoreSource {
  Volume volume;
  Snapshot snapshot;
};
// Looks on the nodes, and then on the backup target. Throws base::ApiError.
base::Task<RestoreSource> findSource(Site& site, Volume volume, std::string reference,
                                     int64_t notAfterMs = INT64_MAX);
// Returns the place to read it from, preferably on this node. `needs` applies to a target.
struct OpenSource {
  Repository repository;
  std::string resticId;
};
base::Task<OpenSource> openSource(Site& site, RestoreSource source, JobNeeds needs);

class Restores {
 public:
  Restores(Site& site, Snapshots& snapshots) : site_(site), snapshots_(snapshots) {}

  // Stops the containers, takes a snapshot of the current data, and restores the given one.
  base::Task<> rollBack(std::string id, RestoreSource source, Job& job);
  // Continues the restore that the object records, if there is one.
  base::Task<> resume(std::string id, Progress progress);

 private:
  // A snapshot's files in a directory of a worker.
  struct Staged {
    Repository repository;
    std::string directory;
  };
  base::Task<Staged> stage(std::string id, RestoreSource source, Progress progress);
  base::Task<> prepareRollBack(Volume volume, Restore restore, Job& job);
  base::Task<> resumeLocked(std::string id, Progress progress);
  base::Task<> discard(Staged staged);
  base::Task<> restoreDirectly(Volume volume, RestoreSource source, Progress progress);
  base::Task<> write(Volume volume, Staged staged, Progress progress);
  base::Task<> setPhase(std::string id, Restore::Phase phase);
  base::Task<> conclude(std::string id);

  Site& site_;
  Snapshots& snapshots_;
};

}  // namespace storage
