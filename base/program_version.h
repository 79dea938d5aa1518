#pragma once

// The version of one of the host's programs. Blocks.

#include <array>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include "base/command.h"

namespace base {

// Returns the first numbers that the command prints, such as {2, 39, 5}, or zeros if it cannot run.
inline std::array<int, 3> programVersion(const std::vector<std::string>& command) {
  std::array<int, 3> version{};
  try {
    std::string output = runCommand(command).out;
    std::istringstream numbers(output.erase(0, output.find_first_of("0123456789")));
    char dot = 0;
    numbers >> version[0] >> dot >> version[1] >> dot >> version[2];
  } catch (const std::system_error&) {
    return {};
  }
  return version;
}

}  // namespace base
