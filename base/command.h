#pragma once

// A program of the host, run to its end. Blocks: for base::offload.

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"

namespace base {

struct CommandResult {
  int status = 0;   // its exit status, or 128 and the signal that ended it
  std::string out;  // what it printed
  std::string err;
};

// `words`: the program, looked up in PATH, and its arguments, which everyone on the host can see:
// secrets go into `input`. Throws std::system_error if it cannot be started.
CommandResult runCommand(const std::vector<std::string>& words, std::string_view input = {});
// The same for one that has to succeed: throws std::runtime_error with what it complained of.
void runOrThrow(const std::vector<std::string>& words, std::string_view input = {});

// A file in memory for a program's input or output, so that neither side waits for the other.
Fd memoryFile(std::string_view content);
std::string contentOf(const Fd& file);

}  // namespace base
