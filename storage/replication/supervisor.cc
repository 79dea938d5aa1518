#include "storage/replication/supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <optional>
#include <stdexcept>

#include "storage/replication/lock.h"
#include "storage/replication/replica.h"

namespace replication {
namespace {

constexpr int checkDiskEveryMs = 200;
constexpr int exitWithinMs = 5'000;
constexpr int incompleteStatus = 3;  // of restic
constexpr int passedInput = 100;     // a descriptor that restic passes on to its own command

void receiveEnvironment(const Channel& channel) {
  for (std::string text; (text = expectFrame(channel.in, FrameType::command)) != "start";) {
    const size_t equals = text.find('=');
    if (equals == text.npos) throwMalformed("invalid variable");
    const std::string name = text.substr(0, equals), value = text.substr(equals + 1);
    if (!name.starts_with('/')) {
      require(::setenv(name.c_str(), value.c_str(), 1), "set", name);
      continue;
    }
    const base::Fd file(::open(name.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!file) throwErrno("create", name);
    writeFully(file.get(), value);
  }
}

// While no other job runs, any lock of restic's is left over from one that was killed.
void lockRepository(FileLock& lock, int store, bool isExclusive) {
  if (isExclusive) lock.lock();
  if (isExclusive || lock.tryLock()) {
    if (const base::Fd locks = openBeneath(store, "repository/locks", O_RDONLY | O_DIRECTORY)) {
      for (const std::string& each : listDirectory(locks.get())) removeEntry(locks.get(), each);
    }
  }
  if (!isExclusive) lock.lockShared();
}

std::vector<std::string> snapshotFiles(int store) {
  const base::Fd snapshots = openBeneath(store, "repository/snapshots", O_RDONLY | O_DIRECTORY);
  if (!snapshots) throwErrno("list the snapshots");
  return listDirectory(snapshots.get());
}

// restic keeps a snapshot that lacks the files that it could not read, and nothing in it says so.
// The tree lock allows one backup at a time, so a new file is this one's.
void removeSnapshotsExcept(int store, const std::vector<std::string>& earlier) {
  const base::Fd snapshots = openBeneath(store, "repository/snapshots", O_RDONLY | O_DIRECTORY);
  for (const std::string& each : snapshotFiles(store)) {
    if (!std::ranges::binary_search(earlier, each)) removeEntry(snapshots.get(), each);
  }
}

pid_t startCommand(const SuperviseOptions& options) {
  std::vector<char*> arguments;
  arguments.reserve(options.command.size() + 1);
  for (const std::string& each : options.command)
    arguments.push_back(const_cast<char*>(each.c_str()));
  arguments.push_back(nullptr);
  if (!options.directory.empty())
    require(::chdir(options.directory.c_str()), "enter", options.directory);
  const pid_t child = ::fork();
  require(child, "start", options.command.front());
  if (child > 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (options.passesInput) ::dup2(STDIN_FILENO, passedInput);
  const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (nothing < 0 || ::dup2(nothing, STDIN_FILENO) < 0) {
    std::perror("/dev/null");
    ::_exit(127);
  }
  ::execv(arguments.front(), arguments.data());
  std::perror(arguments.front());
  ::_exit(127);
}

}  // namespace

int supervise(const Channel& channel, const SuperviseOptions& options) {
  if (options.command.empty()) throw std::runtime_error("a command is required");
  receiveEnvironment(channel);
  base::Fd store;
  std::optional<FileLock> repositoryLock, treeLock;
  if (!options.store.empty()) {
    store = openDirectory(options.store);
    lockRepository(repositoryLock.emplace(store.get(), "repository.lock"), store.get(),
                   options.isExclusive);
    if (options.readsTree) treeLock.emplace(store.get(), treeLockName).lock();
    if (options.readsTree && loadReplicaState(store.get()).isApplying)
      throw std::runtime_error("the replica is partly updated; the next sync completes it");
    if (options.minFree > 0) requireFreeSpace(store.get(), options.minFree);
  }
  const bool takesSnapshot = store && options.readsTree;
  const std::vector<std::string> earlier =
      takesSnapshot ? snapshotFiles(store.get()) : std::vector<std::string>();
  channel.report("started");

  const pid_t child = startCommand(options);
  const base::Fd exited(static_cast<int>(::syscall(SYS_pidfd_open, child, 0)));
  require(exited.get(), "watch", options.command.front());
  // The end of stdin is reported in either case.
  const short input = options.passesInput ? 0 : POLLIN;
  std::array<pollfd, 2> events{{{exited.get(), POLLIN, 0}, {channel.in, input, 0}}};
  try {
    while (!events[0].revents) {
      ::poll(events.data(), events.size(), checkDiskEveryMs);
      if (events[1].revents) throw std::runtime_error("the job was canceled");
      if (store && options.minFree > 0) requireFreeSpace(store.get(), options.minFree);
    }
  } catch (const std::runtime_error&) {
    ::kill(child, SIGINT);  // restic then removes its locks
    ::poll(events.data(), 1, exitWithinMs);
    throw;
  }
  int status = 0;
  require(::waitpid(child, &status, 0), "wait for", options.command.front());
  if (!WIFEXITED(status)) return 128 + WTERMSIG(status);
  if (takesSnapshot && WEXITSTATUS(status) == incompleteStatus)
    removeSnapshotsExcept(store.get(), earlier);
  return WEXITSTATUS(status);
}

void feed() {
  constexpr int pipeBytes = 1024 * 1024;
  for (const int each : {passedInput, STDOUT_FILENO}) ::fcntl(each, F_SETPIPE_SZ, pipeBytes);
  while (const std::optional<FrameHead> head = readFrameHead(passedInput)) {
    if (head->type == FrameType::end) return;
    if (head->type != FrameType::data) throwMalformed("unexpected frame");
    for (size_t left = head->size; left > 0;) {
      const ssize_t moved = ::splice(passedInput, nullptr, STDOUT_FILENO, nullptr, left, 0);
      if (moved == 0) throwMalformed("it ends within a frame");
      if (moved < 0 && errno != EINTR) throwErrno("pass the dump on");
      if (moved > 0) left -= static_cast<size_t>(moved);
    }
  }
  throw std::runtime_error("the dump ended early");
}

}  // namespace replication
