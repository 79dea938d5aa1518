#include "storage/replication/replica.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "storage/replication/files.h"
#include "storage/replication/frame.h"
#include "storage/replication/home.h"

namespace replication {
namespace {

// An error such as EMFILE is no evidence of a change, and must not cost the replica its commit.
int64_t afterFailure(std::string_view path) {
  if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP) throwErrno("examine", path);
  return INT64_MAX;
}

// Returns the latest ctime in a tree, or INT64_MAX if a part of it disappears meanwhile.
int64_t latestChange(int directory, size_t depth = 0) {
  if (depth > maxDepth) return INT64_MAX;
  int64_t latest = nanosecondsOf(statusOf(directory).st_ctim);
  for (const std::string& name : readNames(directory)) {
    struct stat status {};
    if (::fstatat(directory, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0)
      return afterFailure(name);
    latest = std::max(latest, nanosecondsOf(status.st_ctim));
    if (!S_ISDIR(status.st_mode)) continue;
    const base::Fd inner = openBeneath(directory, name, O_RDONLY | O_DIRECTORY);
    if (!inner) return afterFailure(name);
    latest = std::max(latest, latestChange(inner.get(), depth + 1));
  }
  return latest;
}

// Returns whether a replay can succeed after this error. With a damaged spool it cannot.
bool isTemporary(const std::runtime_error& error) {
  const auto* system = dynamic_cast<const std::system_error*>(&error);
  constexpr std::array codes{ENOSPC, EDQUOT, EIO, EROFS, ENOMEM, EMFILE, ENFILE};
  return system && std::ranges::contains(codes, system->code().value());
}

}  // namespace

bool isModified(const std::string& tree, const ReplicaState& state) {
  const base::Fd root(::open(tree.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto time = static_cast<int64_t>(state.appliedAt);
  if (!root) return afterFailure(tree) > time;
  return !state.isApplying && latestChange(root.get()) > time;
}

Replica::Replica(const std::string& store, std::string tree, uint64_t minFree)
    : treePath_(std::move(tree)),
      minFree_(minFree),
      store_(createDirectory(store)),
      spool_(createDirectory(store + "/spool")),
      session_(store_.get(), "session.lock") {
  session_.seize();
  state_ = loadReplicaState(store_.get());
  lastPass_ = std::max(state_.committed.lastPass, state_.prepared.lastPass);
  removePassesAfter(lastPass_);
}

int Replica::tree() {
  if (!tree_) tree_ = createDirectory(treePath_);
  return tree_.get();
}

void Replica::enterEpoch(uint64_t epoch) {
  if (epoch < state_.epoch)
    throw std::runtime_error("the replica rejects this node, because the volume has a new home");
  if (epoch == state_.epoch) return;
  state_.epoch = epoch;
  saveReplicaState(store_.get(), state_);
}

void Replica::decide(uint64_t sequence) {
  if (state_.prepared.sequence == 0) return;
  if (state_.prepared.sequence <= sequence) state_.committed = state_.prepared;
  state_.prepared = {};
  saveReplicaState(store_.get(), state_);
  lastPass_ = state_.committed.lastPass;
  removePassesAfter(lastPass_);
}

void Replica::addBatch(std::string_view compressed) {
  const std::string batch = decompress(compressed);
  const std::vector<Operation> operations = decodeOperations(batch);
  if (state_.committed.sequence == 0) {
    requireFreeSpace(tree(), minFree_, batch.size());
    if (!direct_) {
      directLock_.emplace(store_.get(), treeLockName).lock();
      direct_.emplace(tree(), excluded);
    }
    for (const Operation& each : operations) direct_->apply(each);
    return;
  }
  // There must also be room to apply it.
  spooledBytes_ += batch.size();
  try {
    requireFreeSpace(store_.get(), minFree_, spooledBytes_ + compressed.size());
  } catch (const std::runtime_error&) {
    removePassesAfter(state_.committed.lastPass);
    throw;
  }
  if (!pass_) {
    pass_ = base::Fd(::openat(spool_.get(), std::to_string(++lastPass_).c_str(),
                              O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!pass_) throwErrno("create a spool file");
  }
  writeFrame(pass_.get(), FrameType::operations, compressed);
}

void Replica::endPass() {
  if (!pass_) return;
  writeFrame(pass_.get(), FrameType::end);
  require(::fsync(pass_.get()), "sync a spool file");
  pass_ = {};
}

void Replica::prepare(Commit commit) {
  if (pass_ || commit.sequence == 0) throwMalformed("invalid commit");
  if (state_.committed.sequence == 0) markCopied();
  direct_.reset();
  directLock_.reset();
  require(::fsync(spool_.get()), "sync the spool");
  commit.epoch = state_.epoch;
  commit.lastPass = lastPass_;
  state_.prepared = commit;
  state_.sealedFor = 0;
  saveReplicaState(store_.get(), state_);
}

Replica::Applied Replica::applyCommitted(bool waits) {
  FileLock lock(store_.get(), treeLockName);
  if (waits) lock.lock();
  return waits || lock.tryLock() ? applyLocked() : Applied::postponed;
}

Replica::Applied Replica::applyLocked() {
  if (state_.committed.sequence == 0) return Applied::done;
  if (isModified(treePath_, state_)) {
    invalidate();
    return Applied::modified;
  }
  if (state_.appliedPass == state_.committed.lastPass) return Applied::done;
  state_.isApplying = 1;
  saveReplicaState(store_.get(), state_);
  try {
    while (state_.appliedPass < state_.committed.lastPass) applyNextPass();
  } catch (const std::runtime_error& error) {
    if (!isTemporary(error)) invalidate();
    throw;
  }
  return Applied::done;
}

void Replica::applyNextPass() {
  const std::string name = std::to_string(state_.appliedPass + 1);
  const base::Fd file(::openat(spool_.get(), name.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) throwErrno("open a spool file");
  Applier applier(tree());
  for (Frame frame = nextFrame(file.get()); frame.type != FrameType::end;
       frame = nextFrame(file.get())) {
    const std::string batch = decompress(frame.payload);
    for (const Operation& each : decodeOperations(batch)) applier.apply(each);
  }
  require(::syncfs(tree()), "sync the replica");
  if (++state_.appliedPass == state_.committed.lastPass) markApplied();
  saveReplicaState(store_.get(), state_);
  removeEntry(spool_.get(), name);
}

// The time comes from the file system, whose clock is coarser than the system's.
void Replica::markApplied() {
  // With multigrain timestamps, a file gets an exact time only after its last one was read.
  // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): tree() throws if it cannot open
  require(::fchmod(tree(), statusOf(tree()).st_mode & ALLPERMS), "update the replica's ctime");
  const auto now = static_cast<uint64_t>(nanosecondsOf(statusOf(tree()).st_ctim));
  state_.appliedAt = std::max(state_.appliedAt, now);
  state_.isApplying = 0;
}

// Files that were there before the copy can have a ctime in the future, if the clock was set back.
void Replica::markCopied() {
  require(::syncfs(tree()), "sync the replica");
  const int64_t latest = latestChange(tree());
  if (latest == INT64_MAX) throw std::runtime_error("the replica was changed during the copy");
  state_.appliedAt = static_cast<uint64_t>(latest);
}

void Replica::invalidate() {
  state_.sealedFor = 0;
  dropCommits();
}

void Replica::dropCommits() {
  state_.committed = state_.prepared = {};
  state_.appliedPass = state_.isApplying = 0;
  saveReplicaState(store_.get(), state_);
  lastPass_ = 0;
  removePassesAfter(0);
}

void Replica::requireUnmodified() {
  if (applyLocked() == Applied::modified)
    throw std::runtime_error("the replica was changed on this host, so it cannot be used");
}

void Replica::seal(uint64_t epoch, uint64_t sequence) {
  if (epoch == 0) throw std::runtime_error("an epoch is required");
  enterEpoch(epoch);
  if (state_.sealedFor == epoch) return;
  decide(sequence);
  FileLock lock(store_.get(), treeLockName);
  lock.seize();
  requireUnmodified();
  if (state_.committed.sequence < std::max<uint64_t>(sequence, 1))
    throw std::runtime_error("the replica is incomplete");
  state_.sealedFor = epoch;
  state_.sealedInode = statusOf(tree()).st_ino;
  saveReplicaState(store_.get(), state_);
}

bool Replica::promote(uint64_t epoch, const std::string& volume) {
  if (epoch == 0 || state_.sealedFor != epoch)
    throw std::runtime_error("the replica is not sealed");
  enterEpoch(epoch);
  struct stat status {};
  const bool isInPlace =
      ::stat(volume.c_str(), &status) == 0 && status.st_ino == state_.sealedInode;
  // It was promoted before. A new directory can get the inode number of a removed one.
  if (state_.committed.sequence == 0)
    return state_.sealedInode == 0 || (isInPlace && !std::filesystem::is_empty(volume));
  FileLock lock(store_.get(), treeLockName);
  lock.seize();
  if (!isInPlace || std::filesystem::exists(treePath_)) {
    requireUnmodified();
    require(::rename(treePath_.c_str(), volume.c_str()), "move the replica to", volume);
  }
  tree_ = {};
  require(::fsync(openDirectory(volume + "/..").get()), "sync", volume);
  if (std::filesystem::is_empty(volume)) state_.sealedInode = 0;
  dropCommits();
  return true;
}

void Replica::adopt(const std::string& volume, const Commit& commit) {
  // An empty directory can also be what an earlier call, or a lost disk, has left.
  const std::string store = std::filesystem::path(treePath_).parent_path();
  if (std::filesystem::is_empty(volume) && (commit.sequence == 0 || !isMarkedHome(volume, store)))
    return;
  discard();
  tree();
  require(::renameat2(AT_FDCWD, volume.c_str(), AT_FDCWD, treePath_.c_str(), RENAME_EXCHANGE),
          "move the files of", volume);
  tree_ = {};
  require(::fsync(openDirectory(volume + "/..").get()), "sync", volume);
  require(::fsync(store_.get()), "sync the replica");
  if (commit.sequence == 0) return;
  prepare(commit);
  decide(commit.sequence);
}

void Replica::discard() {
  FileLock lock(store_.get(), treeLockName);
  lock.lock();
  invalidate();
  tree_ = {};
  removeEntry(openDirectory(std::filesystem::path(treePath_).parent_path()).get(),
              std::filesystem::path(treePath_).filename());
}

// Also removes applied passes that a crash has left.
void Replica::removePassesAfter(uint64_t last) {
  for (const std::string& name : listDirectory(spool_.get())) {
    const uint64_t number = std::strtoull(name.c_str(), nullptr, 10);
    if (number > last || number <= state_.appliedPass) removeEntry(spool_.get(), name);
  }
}

}  // namespace replication
