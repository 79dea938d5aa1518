#include "base/command.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <stdexcept>
#include <system_error>

#include "base/fd.h"

extern char** environ;

namespace base {

Fd memoryFile(std::string_view content) {
#ifdef __linux__
  Fd file(::memfd_create("command", MFD_CLOEXEC));
#else
  // The CLI plugin also runs on macOS, where the nearest thing is a private file without a name.
  char path[] = "/tmp/drover-XXXXXX";
  Fd file(::mkostemp(path, O_CLOEXEC));
  if (file) ::unlink(path);
#endif
  bool isWritten = file && ::pwrite(file.get(), content.data(), content.size(), 0) ==
                               static_cast<ssize_t>(content.size());
  if (!isWritten)
    throw std::system_error(errno, std::generic_category(), "cannot create a memory file");
  return file;
}

std::string contentOf(const Fd& file) {
  std::string content(static_cast<size_t>(::lseek(file.get(), 0, SEEK_END)), '\0');
  if (::pread(file.get(), content.data(), content.size(), 0) < 0) content.clear();
  return content;
}

CommandResult runCommand(const std::vector<std::string>& words, std::string_view input) {
  Fd in = memoryFile(input), out = memoryFile({}), err = memoryFile({});
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, in.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, out.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, err.get(), STDERR_FILENO);
  std::vector<char*> arguments;
  for (const std::string& each : words) arguments.push_back(const_cast<char*>(each.c_str()));
  arguments.push_back(nullptr);
  pid_t pid = 0;
  int failed = ::posix_spawnp(&pid, arguments[0], &files, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  const char* how = failed == ENOENT ? " is not installed" : " cannot be started";
  if (failed) throw std::system_error(failed, std::generic_category(), words.front() + how);
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) throw std::system_error(errno, std::generic_category(), "waitpid");
  }
  CommandResult result;
  result.status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  result.out = contentOf(out);
  result.err = contentOf(err);
  return result;
}

void runOrThrow(const std::vector<std::string>& words, std::string_view input) {
  CommandResult result = runCommand(words, input);
  if (result.status == 0) return;
  result.err.erase(result.err.find_last_not_of('\n') + 1);
  throw std::runtime_error(words.front() + ": " + result.err);
}

}  // namespace base
