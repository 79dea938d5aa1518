#include "base/sandbox.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <gnu/libc-version.h>
#include <linux/close_range.h>
#include <linux/landlock.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "base/api_error.h"
#include "base/fd.h"
#include "base/offload.h"
#include "base/poll.h"
#include "base/semaphore.h"

namespace base {
namespace {

constexpr rlim_t maxSandboxMemory = rlim_t{1} << 30;
constexpr off_t maxOutputOnLoop = 1 << 20;  // bytes; another thread reads more
constexpr int cannotStartStatus = 126;

[[noreturn]] void throwSandboxError(const std::string& what) {
  throw std::system_error(errno, std::generic_category(), what);
}

long landlockVersion() {
  return ::syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION);
}

// The rights of Landlock's first version, and the TCP rights of its fourth.
constexpr uint64_t allFileRights = (uint64_t{LANDLOCK_ACCESS_FS_MAKE_SYM} << 1) - 1;
constexpr uint64_t readRights =
    LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR;
constexpr uint64_t rightsOfOneFile =
    LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE;
constexpr uint64_t tcpRights = 3;

void allowPath(const Fd& rules, const std::string& path, uint64_t rights) {
  const Fd file(::open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat status {};
  if (!file || ::fstat(file.get(), &status) != 0) return;  // not every host has every path
  const landlock_path_beneath_attr rule{S_ISDIR(status.st_mode) ? rights : rights & rightsOfOneFile,
                                        file.get()};
  if (::syscall(SYS_landlock_add_rule, rules.get(), LANDLOCK_RULE_PATH_BENEATH, &rule, 0) != 0)
    throwSandboxError("cannot allow " + path);
}

std::string libraryDirectory() {
  Dl_info library{};
  ::dladdr(::gnu_get_libc_version(), &library);
  return std::filesystem::path(library.dli_fname ? library.dli_fname : "").parent_path();
}

// Returns no descriptor without Landlock.
Fd landlockRules(const SandboxDirectory& directory, const SandboxedCommand& command) {
  const long version = landlockVersion();
  if (version < 1) return {};
  const uint64_t handled[] = {allFileRights, version >= 4 && !command.usesNetwork ? tcpRights : 0};
  Fd rules(static_cast<int>(::syscall(SYS_landlock_create_ruleset, handled, sizeof handled, 0)));
  if (!rules) throwSandboxError("landlock_create_ruleset");
  allowPath(rules, directory.path(),
            (command.writesFiles ? allFileRights : readRights) & ~LANDLOCK_ACCESS_FS_EXECUTE);
  allowPath(rules, "/dev/null", rightsOfOneFile);
  allowPath(rules, command.words.front(), readRights);
  allowPath(rules, libraryDirectory(), readRights);
  for (const std::string& each : command.readable) allowPath(rules, each, readRights);
  return rules;
}

std::vector<char*> pointersTo(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  std::ranges::transform(texts, pointers.begin(), [](std::string& each) { return each.data(); });
  return pointers;
}

struct ChildSetup {
  int streams[3], program, rules;
  const char* directory;
  uid_t user;
  rlim_t maxFileBytes;
  char **arguments, **environment;
};

// Runs between fork and exec, where only system calls are safe. The C library's setuid() would
// try to reach the parent's other threads.
[[noreturn]] void becomeSandboxed(const ChildSetup& setup) {
  const rlimit memory{maxSandboxMemory, maxSandboxMemory}, noCore{0, 0};
  const rlimit files{setup.maxFileBytes, setup.maxFileBytes};
  bool isReady = ::setsid() >= 0;
  for (int each = 0; each < 3; each++) isReady = isReady && ::dup2(setup.streams[each], each) >= 0;
  ::syscall(SYS_close_range, 3, ~0U, CLOSE_RANGE_CLOEXEC);
  ::umask(0);  // droverd cannot override permissions, and has to delete the files
  if (::geteuid() == 0)
    isReady = isReady && ::syscall(SYS_setgroups, 0, nullptr) == 0 &&
              ::syscall(SYS_setresgid, setup.user, setup.user, setup.user) == 0 &&
              ::syscall(SYS_setresuid, setup.user, setup.user, setup.user) == 0;
  isReady = isReady && ::chdir(setup.directory) == 0 && ::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
            ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
            (setup.rules < 0 || ::syscall(SYS_landlock_restrict_self, setup.rules, 0) == 0) &&
            ::setrlimit(RLIMIT_CORE, &noCore) == 0 && ::setrlimit(RLIMIT_FSIZE, &files) == 0 &&
            ::setrlimit(RLIMIT_DATA, &memory) == 0;
  // By descriptor, because the user may be unable to enter the program's directory.
  if (isReady) {
    ::syscall(SYS_execveat, setup.program, "", setup.arguments, setup.environment, AT_EMPTY_PATH);
    // The interpreter of a script needs its path.
    if (errno == ENOENT) ::execve(setup.arguments[0], setup.arguments, setup.environment);
  }
  constexpr std::string_view message = "cannot start the program as an unprivileged user\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, message.data(), message.size());
  ::_exit(cannotStartStatus);
}

// A child and its process group.
class SandboxedChild {
 public:
  explicit SandboxedChild(const ChildSetup& setup) : pid_(::fork()) {
    if (pid_ < 0) throwSandboxError("fork");
    if (pid_ == 0) becomeSandboxed(setup);
  }
  SandboxedChild(const SandboxedChild&) = delete;
  SandboxedChild& operator=(const SandboxedChild&) = delete;
  ~SandboxedChild() { end(); }

  Fd descriptor() const { return Fd(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0))); }
  void kill() const {
    ::kill(pid_, SIGKILL);  // it may not have its own group yet
    ::kill(-pid_, SIGKILL);
  }
  // Kills whatever still runs, and returns the exit status.
  int end() {
    if (pid_ == 0) return 0;
    kill();
    int status = 0;
    while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
    }
    pid_ = 0;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }

 private:
  pid_t pid_;
};

struct SandboxQuota {
  const char* programs;
  Semaphore slots;
};

// These are limits of the process, like that on descriptors.
SandboxQuota& quotaOf(SandboxQueue queue) {
  static std::array<SandboxQuota, 6> quotas{{{"Compose commands", Semaphore(4)},
                                             {"Git commands", Semaphore(4)},
                                             {"sign-ins", Semaphore(3)},
                                             {"provider calls", Semaphore(4)},
                                             {"slow provider calls", Semaphore(4)},
                                             {"builds", Semaphore(1)}}};
  return quotas.at(static_cast<size_t>(queue));
}

constexpr const char* sandboxPrefix = "drover-sandbox-";
constexpr mode_t sandboxMode = 0770;

// Returns no descriptor if another one has the lock.
Fd lockedDirectory(const std::string& path) {
  Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  return directory && ::flock(directory.get(), LOCK_EX | LOCK_NB) == 0 ? std::move(directory)
                                                                       : Fd();
}

void removeSandbox(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (!error) return;
  // The program has created private directories, and droverd cannot override permissions.
  for (std::filesystem::recursive_directory_iterator each(path, error), end; !error && each != end;
       each.increment(error)) {
    if (::lchown(each->path().c_str(), ::geteuid(), ::getegid()) != 0) return;
  }
  std::filesystem::remove_all(path, error);
}

}  // namespace

SandboxDirectory::SandboxDirectory(const std::string& parent, uid_t user)
    : path_(parent + "/" + sandboxPrefix + "XXXXXX"), user_(user) {
  if (!::mkdtemp(path_.data())) throwSandboxError("cannot create a directory in " + parent);
  lock_ = lockedDirectory(path_);
  if (!lock_ || (::geteuid() == 0 && ::chown(path_.c_str(), 0, user) != 0) ||
      ::chmod(path_.c_str(), sandboxMode) != 0) {
    const std::system_error error(errno, std::generic_category(), "cannot share " + path_);
    ::rmdir(path_.c_str());
    throw std::system_error(error);
  }
}

SandboxDirectory::~SandboxDirectory() {
  removeSandbox(path_);
}

void removeAbandonedSandboxes(const std::string& parent) {
  std::error_code error;
  for (std::filesystem::directory_iterator each(parent, error), end; !error && each != end;
       each.increment(error)) {
    struct stat status = {};
    // A new directory gets this mode only after it has been locked.
    if (!each->path().filename().string().starts_with(sandboxPrefix) ||
        ::lstat(each->path().c_str(), &status) != 0 || status.st_uid != ::geteuid() ||
        status.st_mode != (S_IFDIR | sandboxMode))
      continue;
    if (const Fd lock = lockedDirectory(each->path())) removeSandbox(each->path());
  }
}

std::string SandboxDirectory::write(const std::string& name, std::string_view content) const {
  std::string path = path_ + "/" + name;
  for (size_t end = path_.size(); (end = path.find('/', end + 1)) != path.npos;) {
    const std::string directory = path.substr(0, end);
    if (::mkdir(directory.c_str(), 0) == 0) ::chmod(directory.c_str(), 0755);
  }
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0));
  if (!file || ::fchmod(file.get(), 0644) != 0 ||
      ::write(file.get(), content.data(), content.size()) != static_cast<ssize_t>(content.size()))
    throwSandboxError("cannot write " + name);
  return path;
}

Task<CommandResult> runSandboxed(Loop& loop, const SandboxDirectory& directory,
                                 SandboxedCommand command) {
  SandboxQuota& quota = quotaOf(command.queue);
  const std::optional<Semaphore::Permit> slot =
      co_await quota.slots.acquireBy(loop, loop.now() + 4 * command.timeout);
  if (!slot)
    throw ApiError(503, std::string("too many other ") + quota.programs +
                            " are running on this node; try again later");
  const Fd program(::open(command.words.front().c_str(), O_PATH | O_CLOEXEC));
  if (!program) throwSandboxError("cannot run " + command.words.front());
  const Fd in = memoryFile(command.input), err = memoryFile({});
  Fd out = memoryFile({});
  const Fd rules = landlockRules(directory, command);
  const std::string workingDirectory = directory.path() + "/" + command.workingDirectory;
  std::vector<char*> arguments = pointersTo(command.words);
  std::vector<char*> environment = pointersTo(command.environment);
  const auto streamFor = [&](const Fd& own) {
    return command.output < 0 ? own.get() : command.output;
  };
  SandboxedChild child({{in.get(), streamFor(out), streamFor(err)},
                        program.get(),
                        rules.get(),
                        workingDirectory.c_str(),
                        directory.user(),
                        command.maxFileBytes,
                        arguments.data(),
                        environment.data()});
  const Fd ended = child.descriptor();
  if (!ended) throwSandboxError("pidfd_open");
  bool hasTimedOut = false;
  Timer deadline(loop);
  deadline.start(command.timeout, [&] {
    hasTimedOut = true;
    child.kill();
  });
  Poll poll(loop, ended.get());
  co_await poll.readable();
  const int status = child.end();
  CommandResult result{hasTimedOut ? timedOutStatus : status, {}, contentOf(err)};
  const bool isLarge = ::lseek(out.get(), 0, SEEK_END) > maxOutputOnLoop;
  auto read = [file = std::move(out)] { return contentOf(file); };
  if (isLarge) {
    result.out = co_await offload(loop, std::move(read));
  } else {
    result.out = read();
  }
  co_return result;
}

bool hasLandlock() {
  return landlockVersion() >= 1;
}

}  // namespace base
