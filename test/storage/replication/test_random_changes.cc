// Random changes and random faults. The replica must always equal the state of its last commit.

#include <criterion/criterion.h>
#include <sys/syscall.h>

#include <atomic>

#include "test/seeds.h"
#include "test/storage/replication/random_writer.h"
#include "test/storage/replication/sync.h"

namespace {

bool hasCrashed() {
  if (test::diskCallsLeft == 0) {
    errno = EIO;
    return true;
  }
  test::diskCallsLeft--;
  return false;
}

template <class... Arguments>
int changeDisk(long call, Arguments... arguments) {
  return hasCrashed() ? -1 : static_cast<int>(::syscall(call, arguments...));
}

}  // namespace

// The calls at which a receiver can crash. No test loses power, so none has to wait for the disk.
extern "C" {
int fsync(int) {
  return hasCrashed() ? -1 : 0;
}
int syncfs(int) noexcept {
  return hasCrashed() ? -1 : 0;
}
ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  return changeDisk(SYS_pwrite64, fd, bytes, size, offset);
}
int ftruncate(int fd, off_t size) noexcept {
  return changeDisk(SYS_ftruncate, fd, size);
}
int unlinkat(int directory, const char* name, int flags) noexcept {
  return changeDisk(SYS_unlinkat, directory, name, flags);
}
int linkat(int from, const char* target, int to, const char* name, int flags) noexcept {
  return changeDisk(SYS_linkat, from, target, to, name, flags);
}
int fchownat(int directory, const char* name, uid_t owner, gid_t group, int flags) noexcept {
  return changeDisk(SYS_fchownat, directory, name, owner, group, flags);
}
int utimensat(int directory, const char* name, const timespec times[2], int flags) noexcept {
  return changeDisk(SYS_utimensat, directory, name, times, flags);
}
}

namespace {

class RandomRun {
 public:
  explicit RandomRun(uint64_t seed) : seed_(seed), random_(seed), writer_(site_.volume, ~seed) {}

  void run() {
    writer_.change(30);
    for (sequence_ = 1; sequence_ < rounds; sequence_++) {
      runRound(static_cast<Fault>(below(static_cast<uint64_t>(Fault::none) + 3)));
      // Otherwise the next sync meets whatever this one has left.
      if (below(2) == 0) checkReplica();
    }
    runRound(Fault::none);
    checkReplica();
  }

 private:
  static constexpr uint64_t rounds = 6;
  enum class Fault : uint8_t { cut, crash, undecided, postponed, lostIndex, damagedIndex, none };

  uint64_t below(uint64_t limit) { return random_() % limit; }
  void require(bool holds, const std::string& what) const {
    cr_assert(holds, "seed %lu, sync %lu: %s", seed_, sequence_, what.c_str());
  }

  void runRound(Fault fault) {
    writer_.change(below(12));
    damageIndex(fault);
    test::SyncOptions options;
    options.decided = below(2) ? sequence_ : accepted_;
    if (fault == Fault::cut) options.cutAfter = below(600);
    if (fault == Fault::crash) options.crashAfter = below(40);
    std::atomic<bool> isLive = false;
    options.duringScan = [&] { writer_.change(isLive && below(6) == 0 ? 2 : 0); };

    test::Sync sync(site_, options);
    for (uint64_t left = below(3); left > 0; left--) {
      isLive = below(2) == 0;
      test::Sync::Status status = sync.scan();
      const bool isQuiet =
          !isLive && !status.empty() && status["changed"] + status["suspects"] == 0;
      isLive = false;
      if (isQuiet) return commit(sync, fault);  // droverd skips the pause
      writer_.change(below(2) * below(6));
    }
    require(sync.capture()["skipped"] == 0, "a capture skipped a file");
    commit(sync, fault);
  }

  void commit(test::Sync& sync, Fault fault) {
    states_[sequence_] = test::treeOf(site_.volume);
    writer_.change(below(4));
    const bool isPrepared = sync.prepare(sequence_);
    if (isPrepared && fault == Fault::undecided) return;
    const base::Fd restic = isPrepared && fault == Fault::postponed ? lockTree() : base::Fd();
    test::Sync::Status applied = sync.apply();
    sync.end();
    if (applied.empty())
      return require(fault == Fault::cut || fault == Fault::crash,
                     sync.senderError + "; " + sync.receiverError);
    require(applied["modified"] == 0, "the replica counts as modified");
    require(applied["postponed"] == (fault == Fault::postponed), "the lock was not respected");
    accepted_ = sequence_;
  }

  void damageIndex(Fault fault) {
    const std::string path = site_.work + "/index";
    if (fault == Fault::lostIndex) std::filesystem::remove(path);
    if (fault != Fault::damagedIndex || !std::filesystem::exists(path)) return;
    std::string bytes = test::contentOf(path);
    if (bytes.empty()) return;
    const size_t at = random_() % bytes.size();
    bytes[at] = static_cast<char>(~bytes[at]);
    test::putFile(path, below(2) ? bytes : bytes.substr(0, at));
  }

  // Unlike the workers' locks, this kind also excludes the threads of its own process.
  base::Fd lockTree() const {
    base::Fd file(::open((site_.store + "/tree.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    struct flock range {};
    range.l_type = F_WRLCK;
    require(::fcntl(file.get(), F_OFD_SETLK, &range) == 0, "the tree is locked");
    return file;
  }

  void checkReplica() const {
    replication::Replica replica = site_.replica();
    require(replica.applyCommitted(true) == replication::Replica::Applied::done, "not applied");
    const uint64_t committed = replica.state().committed.sequence;
    require(committed >= accepted_, "a commit was lost");
    if (committed == 0) return;
    const std::string difference =
        test::differenceOf(states_.at(committed), test::treeOf(site_.tree));
    require(difference.empty(), difference);
  }

  const uint64_t seed_;
  std::mt19937_64 random_;
  test::Site site_;
  test::RandomWriter writer_;
  std::map<uint64_t, test::Tree> states_;  // by sequence number
  uint64_t sequence_ = 0, accepted_ = 0;
};

}  // namespace

Test(random_changes, a_replica_always_equals_a_committed_state) {
  for (uint64_t seed = 1; seed <= test::seedCount(100); seed++) RandomRun(seed).run();
}

Test(random_changes, a_replay_follows_a_crash_at_any_call) {
  for (uint64_t calls = 0;; calls++) {
    const test::Site site;
    test::RandomWriter writer(site.volume, 7);
    writer.change(15);
    test::syncAndCompare(site, 1);
    const test::Tree before = test::treeOf(site.volume);
    writer.change(10);
    if (!test::Sync(site, {.crashAfter = calls}).finish(2).empty()) break;
    replication::Replica replica = site.replica();
    cr_assert_eq(replica.applyCommitted(true), replication::Replica::Applied::done);
    const bool isCommitted = replica.state().committed.sequence == 2;
    test::requireTree(site.tree, isCommitted ? test::treeOf(site.volume) : before);
  }
}
