#include "clients/cli/process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "base/command.h"
#include "base/text_file.h"
#include "clients/cli/sockets.h"

extern "C" char** environ;  // NOLINT(readability-redundant-declaration): macOS lacks it

namespace cli {
namespace {

[[noreturn]] void throwErrno(const std::string& what) {
  throw std::system_error(errno, std::generic_category(), what);
}

}  // namespace

Process::Process(const Words& words, Streams streams, const Words& unset) {
  std::vector<char*> arguments, environment;
  for (const std::string& each : words) arguments.push_back(const_cast<char*>(each.c_str()));
  for (char** each = environ; *each; each++) {
    const std::string_view name =
        std::string_view(*each).substr(0, std::string_view(*each).find('='));
    // A nested Docker CLI must not take the variables of this plugin's own invocation.
    if (!name.starts_with("DOCKER_CLI_PLUGIN_") && !std::ranges::contains(unset, name))
      environment.push_back(*each);
  }
  arguments.push_back(nullptr);
  environment.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, streams.in, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, streams.out, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, streams.err, STDERR_FILENO);
  const auto lock = lockSocketCreation();
  const int error =
      ::posix_spawnp(&pid_, arguments[0], &files, nullptr, arguments.data(), environment.data());
  ::posix_spawn_file_actions_destroy(&files);
  if (error) throw std::system_error(error, std::generic_category(), "cannot run " + words.front());
}

Process::~Process() {
  if (hasEnded()) return;
  // A current Docker CLI catches SIGTERM, and then keeps waiting for its streams.
  ::kill(pid_, SIGKILL);
  wait();
}

bool Process::reap(int options) {
  int status = 0;
  pid_t ended = 0;
  if (pid_ == 0) return true;
  do {
    ended = ::waitpid(pid_, &status, options);
  } while (ended < 0 && errno == EINTR);
  if (ended == 0) return false;
  status_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  pid_ = 0;
  return true;
}

int Process::wait() {
  reap(0);
  return status_;
}

bool Process::hasEnded() {
  return reap(WNOHANG);
}

void Process::signal(int number) {
  if (!hasEnded()) ::kill(pid_, number);
}

MemoryFile::MemoryFile(std::string_view content) : file_(base::memoryFile(content)) {}

std::string MemoryFile::text() const {
  std::string content = base::contentOf(file_);
  return content.erase(content.find_last_not_of("\r\n") + 1);
}

// Not TMPDIR, because the path of a unix socket has at most 107 bytes.
TemporaryDirectory::TemporaryDirectory() : path_("/tmp/drover-XXXXXX") {
  if (!::mkdtemp(path_.data())) throwErrno("cannot create a directory in /tmp");
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

std::string environmentValue(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

std::string readInput(const std::string& path, size_t limit) {
  const base::Fd file(path == "-" ? ::dup(STDIN_FILENO)
                                  : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) throwErrno("cannot read " + path);
  std::string content;
  char buffer[65536];
  while (content.size() <= limit) {
    const ssize_t got = ::read(file.get(), buffer, sizeof buffer);
    if (got == 0) return content;
    if (got < 0 && errno != EINTR) throwErrno("cannot read " + path);
    if (got > 0) content.append(buffer, static_cast<size_t>(got));
  }
  throw std::runtime_error(path + " is larger than " + std::to_string(limit / 1024) + " KiB");
}

std::string readTextInput(const std::string& path, size_t limit) {
  return std::string(base::utf8Text(readInput(path, limit), path == "-" ? "the input" : path));
}

}  // namespace cli
