#pragma once

// Syncs and snapshots of the volumes whose home is this node.

#include <map>
#include <string>
#include <vector>

#include "storage/jobs/sync_round.h"
#include "storage/worker/repository.h"

namespace storage {

class Snapshots {
 public:
  Snapshots(Site& site, Writers& writers);

  // Updates the replicas of a group of volumes.
  base::Task<> sync(std::vector<Volume> group);
  // Takes a snapshot of the volumes with these IDs at one instant. They are in one group. The
  // snapshots have the same ID, which is returned.
  base::Task<std::string> take(std::vector<std::string> ids, std::string name, Progress progress);
  // The same without hooks, for a caller that has the snapshot and capture locks of the volume, and
  // has stopped its containers.
  base::Task<> takeStopped(Volume volume, std::string name, Progress progress);
  // Hashes the volume and its replicas, and reads a part of the repositories, such as "10%".
  // Returns a sentence.
  base::Task<std::string> verify(std::string id, std::string dataSubset, Progress progress);
  // Copies the existing snapshots to the replicas that have no repository yet.
  base::Task<> seedReplicas(std::string id);
  // Removes expired snapshots, and lets go of archives that have nothing of their own.
  base::Task<> expire(std::string id);

 private:
  struct Saving {
    std::string volume;
    Repository repository;
    std::unique_ptr<Exec> process = nullptr;
  };
  using Savings = std::vector<Saving>;

  std::vector<Volume> currentGroup(const std::string& id) const;
  base::Task<> syncLocked(SyncRound& round, std::vector<Volume> group, bool verifies);
  base::Task<> syncOnce(SyncRound& round, std::vector<Volume> group, bool verifies);
  base::Task<> capture(std::vector<Volume> group, std::vector<std::string> ids, Snapshot snapshot,
                       Progress progress, Savings& savings);
  base::Task<> saveDirectly(Volume volume, Snapshot snapshot, Progress progress);
  base::Task<bool> saveLive(Repository repository, std::string name, Snapshot snapshot,
                            Progress progress);
  base::Task<> finish(Savings savings, std::vector<std::string> ids, Snapshot snapshot);
  base::Task<Repository> prepareRepository(Volume volume, std::string node);
  base::Task<bool> copyRepository(Volume volume, std::string from, Worker to);

  Site& site_;
  Writers& writers_;
  uint64_t sentBytes_ = 0;
};

// Lists the snapshots on all nodes. `warnings` gets a line for each node that cannot be asked.
base::Task<SnapshotList> listSnapshots(Site& site, Volume volume,
                                       std::vector<std::string>& warnings);
// Removes them from every node that has them.
base::Task<> forgetSnapshots(Site& site, std::string volumeId, SnapshotList snapshots);
// Returns twelve hexadecimal digits.
std::string newSnapshotId();

}  // namespace storage
