#pragma once

// Runs a program that reads untrusted input: as a user without privileges, with limits on time,
// memory and output, and under Landlock where the kernel has it.

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/command.h"
#include "base/fd.h"
#include "base/loop.h"
#include "base/task.h"

namespace base {

// Debian reserves this ID and gives it to nobody, so no other process can inspect the program.
inline constexpr uid_t sandboxUser = 65533;

// A temporary directory that only droverd and one sandbox user can enter.
class SandboxDirectory {
 public:
  // Throws std::system_error.
  SandboxDirectory(const std::string& parent, uid_t user);
  SandboxDirectory(const SandboxDirectory&) = delete;
  SandboxDirectory& operator=(const SandboxDirectory&) = delete;
  ~SandboxDirectory();

  const std::string& path() const { return path_; }
  uid_t user() const { return user_; }
  // Writes a file and its directories, and returns its whole path. `name` must not contain "..".
  std::string write(const std::string& name, std::string_view content) const;

 private:
  std::string path_;
  uid_t user_;
  Fd lock_;  // shows removeAbandonedSandboxes() that the directory is in use
};

// Removes the directories in `parent` that a killed process has left, which may hold secrets or a
// large checkout. Blocks.
void removeAbandonedSandboxes(const std::string& parent);

// Each has its own quota of programs, so that one that hangs delays no other.
enum class SandboxQueue : uint8_t { compose, git, signIn, provider, slowProvider, build };

struct SandboxedCommand {
  std::vector<std::string> words;             // the first is the absolute path of the program
  std::vector<std::string> environment = {};  // all of it, as NAME=VALUE
  std::string workingDirectory = {};          // below the sandbox's directory
  // Besides the sandbox's directory, the program and the shared libraries.
  std::vector<std::string> readable = {};
  bool writesFiles = false;  // in the sandbox's directory
  bool usesNetwork = false;
  std::string input = {};
  milliseconds timeout{10'000};
  size_t maxFileBytes = size_t{16} << 20;  // for its output, and for each file that it writes
  SandboxQueue queue = SandboxQueue::compose;
  int output = -1;  // a descriptor that gets both output streams instead of the result
};

// The exit status of a program that has run out of time.
inline constexpr int timedOutStatus = -1;

// Programs of one queue start in the order of their arrival. Throws ApiError (503) after a wait of
// four times the timeout, and std::system_error. Cancelling the task kills the program and its
// children.
Task<CommandResult> runSandboxed(Loop& loop, const SandboxDirectory& directory,
                                 SandboxedCommand command);

// Returns whether the kernel can hide the host's files from a sandboxed program.
bool hasLandlock();

}  // namespace base
