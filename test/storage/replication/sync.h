#pragma once

// Runs a sender and a receiver in threads, and plays the part of droverd between them. Each step
// waits for a status line, so nothing depends on timing.

#include <sys/socket.h>

#include <csignal>
#include <functional>
#include <optional>
#include <thread>

#include "storage/replication/receiver.h"
#include "storage/replication/sender.h"
#include "test/stage.h"
#include "test/storage/replication/trees.h"

namespace test {

// After this many changes to the disk, all further ones of this thread fail, as if its process had
// died. See test_random_changes.cc.
inline thread_local uint64_t diskCallsLeft = UINT64_MAX;

// Returns the message of the exception, or an empty string.
inline std::string errorOf(const std::function<void()>& action) {
  try {
    action();
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return "";
}

// A volume and the store of its replica.
struct Site {
  Site() { std::filesystem::create_directory(volume); }

  replication::Replica replica(uint64_t minFree = 0) const { return {store, tree, minFree}; }
  replication::ReplicaState state() const { return replica().state(); }

  // The ctime that a file gets if it is changed now.
  int64_t fileTime() const {
    ::fchmod(clock.get(), 0600);
    return replication::nanosecondsOf(replication::statusOf(clock.get()).st_ctim);
  }
  // Returns once a change gets a later ctime than all earlier changes.
  void passTick() const {
    for (const int64_t start = fileTime(); fileTime() == start;) std::this_thread::yield();
  }

  TempDir directory;
  std::string volume = directory / "volume", work = directory / "work";
  std::string store = directory / "store", tree = directory / "store/volume";
  base::Fd clock{::open((directory / "clock").c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600)};
};

struct SyncOptions {
  uint64_t epoch = 1;
  uint64_t decided = UINT64_MAX;  // the number of the command "begin"
  bool verifies = false;
  uint64_t senderMinFree = 0, receiverMinFree = 0;
  uint64_t cloneFrom = replication::blockSize;
  uint64_t cutAfter = UINT64_MAX;    // bytes from the sender
  uint64_t crashAfter = UINT64_MAX;  // changes to the receiver's disk
  // The sender calls it before it reads a file or a directory.
  std::function<void()> duringScan = [] {};
};

class Sync {
 public:
  // The values of a status line. Empty if the worker has ended instead.
  using Status = std::map<std::string, uint64_t>;

  explicit Sync(const Site& site, SyncOptions options = {}) : options_(std::move(options)) {
    std::signal(SIGPIPE, SIG_IGN);
    receiver_ = std::jthread([&] { runReceiver(site); });
    state = nextStatus(receiverStatus_, "state");
    command(toReceiver_, "begin " + std::to_string(options_.decided));
    sender_ = std::jthread([&] { runSender(site); });
    relay_ = std::jthread([this] { relay(); });
    ready = nextStatus(senderStatus_, "ready");
  }
  ~Sync() { end(); }

  Status scan() { return ask(toSender_, "scan", senderStatus_, "scanned"); }
  Status capture() { return ask(toSender_, "capture", senderStatus_, "captured"); }
  bool prepare(uint64_t sequence) {
    committed = ask(toSender_, "commit " + std::to_string(sequence), senderStatus_, "committed");
    if (committed.empty()) toReceiver_.close();
    return !nextStatus(receiverStatus_, "prepared").empty();
  }
  Status apply() { return ask(toReceiver_, "apply", receiverStatus_, "applied"); }

  // Captures, commits and applies.
  Status finish(uint64_t sequence) {
    capture();
    Status applied = prepare(sequence) ? apply() : Status();
    end();
    return applied;
  }

  // The errors are valid after this.
  void end() {
    for (const Pipe* each : {&toSender_, &fromSender_, &toReceiver_}) each->close();
    for (std::jthread* each : {&sender_, &relay_, &receiver_}) {
      if (each->joinable()) each->join();
    }
  }

  Status state, ready, committed;
  std::string senderError, receiverError;

 private:
  struct Pipe {
    Pipe() {
      std::array<int, 2> ends{};
      cr_assert_eq(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
      reading = base::Fd(ends[0]);
      writing = base::Fd(ends[1]);
    }
    void close() const { ::shutdown(writing.get(), SHUT_RDWR); }
    base::Fd reading, writing;
  };

  void runReceiver(const Site& site) {
    diskCallsLeft = options_.crashAfter;
    receiverError = errorOf([&] {
      replication::Replica replica = site.replica(options_.receiverMinFree);
      receive({toReceiver_.reading.get(), toSender_.writing.get(), receiverStatus_.writing.get()},
              replica, options_.epoch);
    });
    for (const Pipe* each : {&toReceiver_, &toSender_, &receiverStatus_}) each->close();
  }

  void runSender(const Site& site) {
    replication::SendOptions options{site.volume, site.work, "index", options_.verifies,
                                     options_.senderMinFree};
    options.scan.cloneFrom = options_.cloneFrom;
    options.scan.recentSince = [&] {
      options_.duringScan();
      return site.fileTime();
    };
    senderError = errorOf([&] {
      send({toSender_.reading.get(), fromSender_.writing.get(), senderStatus_.writing.get()},
           options);
    });
    for (const Pipe* each : {&toSender_, &fromSender_, &senderStatus_}) each->close();
  }

  void relay() {
    std::string buffer(64 * 1024, '\0');
    for (uint64_t left = options_.cutAfter;;) {
      const ssize_t size = ::read(fromSender_.reading.get(), buffer.data(), buffer.size());
      if (size <= 0) return;
      const std::string_view bytes(buffer.data(), std::min<uint64_t>(size, left));
      left -= bytes.size();
      errorOf([&] { replication::writeFully(toReceiver_.writing.get(), bytes); });
      if (left == 0) toReceiver_.close();
    }
  }

  static void command(const Pipe& to, const std::string& text) {
    errorOf([&] { writeFrame(to.writing.get(), replication::FrameType::command, text); });
  }

  static Status nextStatus(const Pipe& from, const std::string& word) {
    std::string line;
    for (char each = 0; ::read(from.reading.get(), &each, 1) == 1 && each != '\n';) line += each;
    if (line.empty()) return {};
    cr_assert(line.starts_with("@" + word), "%s", line.c_str());
    Status status{{word, 1}};
    std::istringstream fields(line.substr(word.size() + 1));
    for (std::string each; fields >> each;)
      status[each.substr(0, each.find('='))] = std::stoull(each.substr(each.find('=') + 1));
    return status;
  }

  static Status ask(const Pipe& to, const std::string& text, const Pipe& from,
                    const std::string& word) {
    command(to, text);
    return nextStatus(from, word);
  }

  const SyncOptions options_;
  Pipe toSender_, fromSender_, toReceiver_, senderStatus_, receiverStatus_;
  std::jthread receiver_, sender_, relay_;
};

// Runs a whole sync, after which the replica must equal the volume.
inline void syncAndCompare(const Site& site, uint64_t sequence, SyncOptions options = {}) {
  Sync sync(site, std::move(options));
  sync.scan();
  const Sync::Status applied = sync.finish(sequence);
  cr_assert_not(applied.empty(), "%s; %s", sync.senderError.c_str(), sync.receiverError.c_str());
  cr_assert_eq(applied.at("modified"), 0);
  requireTree(site.tree, treeOf(site.volume));
}

}  // namespace test
