#pragma once

// Syncs of the volumes whose home is this node, and snapshots of their groups.

#include <map>
#include <string>
#include <vector>

#include "base/keyed_lock.h"
#include "storage/jobs/dumps.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/repositories.h"
#include "storage/jobs/snapshot_hooks.h"
#include "storage/jobs/sync_round.h"
#include "storage/jobs/unconfirmed_snapshots.h"

namespace storage {

class Snapshots {
 public:
  Snapshots(Site& site, Writers& writers, Dumps& dumps);

  // Updates the replicas of a group of volumes.
  base::Task<> sync(std::vector<Volume> group);
  // Takes a snapshot of the volumes, on any nodes, at one instant, and returns its ID. `kind` has
  // the name, and whether it is manual. If this node has taken a scheduled one of the same volumes
  // at `unlessSince` or later, it returns the ID of that one instead.
  base::Task<std::string> take(std::vector<Volume> volumes, Snapshot kind, Progress progress,
                               base::Time unlessSince = base::Time::max());
  // Takes one without hooks, for a caller that has the snapshot and capture locks of these volumes
  // of this node, and has stopped their containers.
  base::Task<> takeStopped(std::vector<Volume> volumes, Snapshot snapshot);
  // Hashes the volume and its replicas, and reads a part of the repositories, such as "10%".
  // Returns a sentence.
  base::Task<std::string> verify(std::string id, std::string dataSubset, Progress progress);

 private:
  struct Saving {
    std::string volume;
    Repository repository;
    std::unique_ptr<Exec> process = nullptr;
  };
  // This node's part of one snapshot.
  struct Capture {
    std::vector<std::string> ids;
    std::vector<Volume> group;  // with the volumes that are synced together with them
    Snapshot snapshot;          // `with` has the whole group
    Progress progress;
    std::vector<Saving> savings = {};
  };
  struct Locks {
    base::KeyedLock::Guard repositories, dumps, files, commands;
    void keepOnlyRepositories() {
      for (base::KeyedLock::Guard* each : {&commands, &files, &dumps}) each->release();
    }
  };
  struct Taken {
    std::string id;
    base::Time at;
  };

  std::vector<Volume> groupsOf(const std::vector<std::string>& ids) const;
  std::vector<Volume> capturableGroups(const std::vector<std::string>& ids) const;
  base::Task<> syncLocked(SyncRound& round, std::vector<Volume> group, bool verifies);
  base::Task<> syncOnce(SyncRound& round, std::vector<Volume> group, bool verifies);
  base::Task<> takePart(Progress progress, Party& party, std::string request);
  base::Task<> lock(std::vector<std::string> ids, Progress progress, Locks& held);
  base::Task<> capture(Capture& capture, Party& party);
  base::Task<> saveDirectly(Capture& capture, const SyncRound& round, std::vector<Volume> volumes);
  base::Task<> startSavings(Capture& capture, SyncRound& round);
  base::Task<> finish(Capture& capture);

  Site& site_;
  Writers& writers_;
  Dumps& dumps_;
  SnapshotHooks hooks_;
  UnconfirmedSnapshots unconfirmed_;
  std::map<std::vector<std::string>, Taken> lastTaken_;  // by the IDs of the volumes
  uint64_t sentBytes_ = 0;
};

// Returns the snapshot as one of its volumes stores it, given `with` for the whole group.
Snapshot storedFor(const Site& site, const Volume& volume, Snapshot snapshot);

}  // namespace storage
