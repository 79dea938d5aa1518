#pragma once

// A fake of storage/replication/replica.h, with the same methods, states and locks. It notices a
// tree that was replaced, but no other change from outside.

#include <string>

#include "test/storage_faults/process.h"

namespace storage_faults {

class FakeReplica {
 public:
  // Opens the replica that the process's arguments name, and kills any other process that has.
  explicit FakeReplica(Process& process);

  ReplicaState& state() { return disks_.open(store_).replica; }
  Content tree() const { return disks_.contentOf(tree_); }

  void enterEpoch(uint64_t epoch);
  void decide(uint64_t sequence);
  base::Task<> addPass(Content content);
  void prepare(Commit commit);

  enum class Applied { done, postponed, modified };
  base::Task<Applied> applyCommitted(bool waits);

  // Returns whether the replica is usable.
  base::Task<bool> seal(uint64_t epoch, uint64_t sequence);
  base::Task<bool> promote(uint64_t epoch, std::string volume);
  base::Task<> adopt(std::string volume, Commit commit);
  base::Task<> discard();

 private:
  base::Task<> writeTree(Content content);
  void dropCommits();

  Process& process_;
  Disks& disks_;
  const std::string store_, tree_, treeLock_;
};

// These return paths on the disks.
std::string treeOf(const Process& process);
std::string treeLockOf(const Process& process);

bool isModified(Disks& disks, const std::string& tree, const ReplicaState& state);

}  // namespace storage_faults
