#include "test/storage_faults/fake_replica.h"

#include <stdexcept>

namespace storage_faults {

std::string treeOf(const Process& process) {
  const std::string tree = process.text("tree");
  return process.resolve(tree.empty() ? process.text("store") + "/volume" : tree);
}

std::string treeLockOf(const Process& process) {
  return process.resolve(process.text("store")) + "/tree.lock";
}

bool isModified(Disks& disks, const std::string& tree, const ReplicaState& state) {
  const Directory* found = disks.find(tree);
  return !found || found->identity != state.treeIdentity;
}

FakeReplica::FakeReplica(Process& process)
    : process_(process),
      disks_(process.world.disks),
      store_(process.resolve(process.text("store"))),
      tree_(treeOf(process)),
      treeLock_(treeLockOf(process)) {
  process.seize(store_ + "/session.lock");
}

void FakeReplica::enterEpoch(uint64_t epoch) {
  if (epoch < state().epoch)
    throw std::runtime_error("the replica rejects this node, because the volume has a new home");
  state().epoch = epoch;
}

void FakeReplica::decide(uint64_t sequence) {
  ReplicaState& now = state();
  if (now.prepared.sequence == 0) return;
  if (now.prepared.sequence <= sequence) now.committed = now.prepared;
  now.prepared = {};
}

base::Task<> FakeReplica::writeTree(Content content) {
  if (disks_.open(tree_).content == content) co_return;
  disks_.open(tree_).content.files.isPartial = true;
  co_await process_.step("write " + std::to_string(content.files.write) + " to " + tree_);
  disks_.open(tree_).content = std::move(content);
}

base::Task<> FakeReplica::addPass(Content content) {
  if (state().committed.sequence != 0) co_return;
  co_await process_.lock(treeLock_);
  co_await writeTree(std::move(content));
}

void FakeReplica::prepare(Commit commit) {
  if (state().committed.sequence == 0) state().treeIdentity = disks_.open(tree_).identity;
  process_.unlock(treeLock_);
  commit.epoch = state().epoch;
  state().prepared = std::move(commit);
  state().sealedFor = 0;
}

base::Task<FakeReplica::Applied> FakeReplica::applyCommitted(bool waits) {
  if (waits) co_await process_.lock(treeLock_);
  if (!process_.tryLock(treeLock_)) co_return Applied::postponed;

  Applied result = Applied::done;
  if (state().committed.sequence != 0 && isModified(disks_, tree_, state())) {
    state().sealedFor = 0;
    dropCommits();
    result = Applied::modified;
  } else if (state().committed.sequence != 0) {
    state().isApplying = true;
    co_await writeTree(state().committed.content);
    state().isApplying = false;
  }
  process_.unlock(treeLock_);
  co_return result;
}

void FakeReplica::dropCommits() {
  state().committed = state().prepared = {};
  state().isApplying = false;
}

base::Task<bool> FakeReplica::seal(uint64_t epoch, uint64_t sequence) {
  const uint64_t required = std::max<uint64_t>(sequence, 1);
  if (epoch < state().epoch && state().committed.sequence < required) co_return false;
  enterEpoch(epoch);
  if (state().sealedFor == epoch) co_return true;

  decide(sequence);
  process_.seize(treeLock_);
  co_await applyCommitted(false);
  if (state().committed.sequence < required) co_return false;
  state().sealedFor = epoch;
  co_return true;
}

base::Task<bool> FakeReplica::promote(uint64_t epoch, std::string volume) {
  if (state().sealedFor != epoch) throw std::runtime_error("the replica is not sealed");
  enterEpoch(epoch);
  if (state().committed.sequence == 0) co_return !isModified(disks_, volume, state());

  process_.seize(treeLock_);
  if (disks_.find(tree_) || isModified(disks_, volume, state())) {
    const Applied applied = co_await applyCommitted(false);
    if (applied == Applied::modified) throw std::runtime_error("the replica was changed");
    if (!disks_.contentOf(volume).isEmpty()) throw std::runtime_error("Directory not empty");
    disks_.rename(tree_, volume);
  }
  co_await process_.step("drop the commits");
  dropCommits();
  co_return true;
}

base::Task<> FakeReplica::adopt(std::string volume, Commit commit) {
  if (disks_.contentOf(volume).isEmpty()) co_return;
  co_await discard();
  co_await process_.step("exchange the directories");
  disks_.rename(volume, tree_);
  disks_.open(volume);
  if (commit.sequence == 0) co_return;
  co_await process_.step("commit the files");
  commit.content = tree();
  prepare(std::move(commit));
  decide(UINT64_MAX);
}

base::Task<> FakeReplica::discard() {
  co_await process_.lock(treeLock_);
  state().sealedFor = 0;
  dropCommits();
  disks_.remove(tree_);
}

}  // namespace storage_faults
