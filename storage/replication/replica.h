#pragma once

// A copy of a volume: a tree of files, the spooled passes that are not applied yet, and the state.
//
// A commit takes two steps, so that volumes that share a writer move to the same sequence number:
// prepare() makes the passes durable, and decide() accepts or drops them. Only accepted passes are
// applied. Each is removed after its effects are on disk, so a crash leads to a replay.

#include <optional>
#include <stdexcept>
#include <string>

#include "base/fd.h"
#include "storage/replication/apply.h"
#include "storage/replication/lock.h"
#include "storage/replication/replica_state.h"

namespace replication {

// The lock of a tree that is being changed, or that restic reads.
inline constexpr const char* treeLockName = "tree.lock";

class Replica {
 public:
  // Ends any other process that has the replica open. `minFree` is a percentage of the disk.
  Replica(const std::string& store, std::string tree, uint64_t minFree);

  // For a restore into a directory: what is neither compared nor removed.
  Exclusions excluded;

  const ReplicaState& state() const { return state_; }
  // Throws if `epoch` is earlier than one that the replica has seen.
  void enterEpoch(uint64_t epoch);
  // Accepts the prepared commit if its sequence number is at most `sequence`, or else drops it.
  void decide(uint64_t sequence);

  // ---- receiving; a replica without a commit has nothing to protect, and applies at once
  void addBatch(std::string_view compressed);
  void endPass();
  void prepare(Commit commit);

  enum class Applied {
    done,
    postponed,  // restic is reading the tree
    modified,   // the tree was changed from outside, and the replica has no commit any more
  };
  Applied applyCommitted(bool waits);
  // Returns the tree's directory.
  int tree();

  // Stops restic, and makes the tree the state of `sequence` for the home of `epoch`.
  void seal(uint64_t epoch, uint64_t sequence);
  // Renames the sealed tree to `volume`, which must be empty. Both steps can be repeated.
  // Returns false if that was done before, and the volume has lost the files since.
  bool promote(uint64_t epoch, const std::string& volume);
  // Takes the files of `volume` as the tree, and leaves the volume empty. If `commit` has a
  // sequence number, the files are in that state, and the replica can be promoted at once.
  void adopt(const std::string& volume, const Commit& commit = {});
  void discard();

 private:
  Applied applyLocked();
  void applyNextPass();
  void markApplied();
  void markCopied();
  void invalidate();
  void dropCommits();
  void requireUnmodified();
  void removePassesAfter(uint64_t last);

  const std::string treePath_;
  const uint64_t minFree_;
  base::Fd store_, spool_, tree_;
  FileLock session_;
  ReplicaState state_;
  uint64_t lastPass_ = 0;
  uint64_t spooledBytes_ = 0;  // decompressed
  base::Fd pass_;
  std::optional<FileLock> directLock_;
  std::optional<Applier> direct_;
};

// Returns whether the tree of a replica with this state was changed or removed from outside.
bool isModified(const std::string& tree, const ReplicaState& state);

}  // namespace replication
