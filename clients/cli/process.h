#pragma once

// A child process whose streams the caller chooses, and a private temporary directory.

#include <sys/types.h>
#include <unistd.h>

#include <string>

#include "base/fd.h"
#include "clients/cli/invocation.h"

namespace cli {

class Process {
 public:
  struct Streams {
    int in = STDIN_FILENO, out = STDOUT_FILENO, err = STDERR_FILENO;
  };
  // Starts words[0] from the PATH, without the environment variables in `unset`. No shell is
  // involved. Throws std::system_error.
  Process(const Words& words, Streams streams, const Words& unset = {});
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;
  // Kills the process if it still runs.
  ~Process();

  // Returns its exit status, or 128 plus the signal that ended it.
  int wait();
  // Returns whether it has ended, without blocking.
  bool hasEnded();
  // Sends it a signal if it still runs.
  void signal(int number);

 private:
  bool reap(int options);

  pid_t pid_ = 0;
  int status_ = 0;
};

// An anonymous file for a child's input or output.
class MemoryFile {
 public:
  explicit MemoryFile(std::string_view content = {});
  int fd() const { return file_.get(); }
  // Returns the content without trailing line ends.
  std::string text() const;

 private:
  base::Fd file_;
};

class TemporaryDirectory {
 public:
  TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  ~TemporaryDirectory();
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// Returns an empty string if the variable is not set.
std::string environmentValue(const char* name);

// Returns the content of a file, or of stdin for "-". Throws if it is larger than `limit` bytes.
std::string readInput(const std::string& path, size_t limit);
// The same for a file that a person has written: the result is in UTF-8, without a byte order mark.
std::string readTextInput(const std::string& path, size_t limit);

}  // namespace cli
