#pragma once

// The programs of other projects that a release installs beside droverd.

#include <unistd.h>

#include <optional>
#include <string>
#include <string_view>

namespace base {

// Returns the path of the program, which packages and the archive install in different places.
inline std::optional<std::string> carriedProgram(std::string_view name) {
  for (std::string path : {"/usr/libexec/drover/", "/usr/local/libexec/drover/"}) {
    if (::access(path.append(name).c_str(), X_OK) == 0) return path;
  }
  return std::nullopt;
}

}  // namespace base
