#pragma once

// A Compose project as a set of files in memory, and the paths within one. Pure.

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "docker/compose_variables.h"

namespace docker {

// The content of files, by relative paths without "." and "..".
using Files = std::map<std::string, std::string>;

inline constexpr size_t maxProjectBytes = size_t{512} * 1024, maxProjectFiles = 256;

// The client sends the directory of the Compose file in this variable if the project uses ${PWD}.
inline constexpr const char* clientDirectoryVariable = "DROVER_PROJECT_DIRECTORY";

// The files that define the variables of a project.
struct EnvFiles {
  // As for `docker compose --env-file`. By default, it is the .env beside the first Compose file.
  std::optional<std::vector<std::string>> named = {};
  // The .env of the working directory, if COMPOSE_FILE names a project in another directory.
  // Compose reads it first, and its variables override those of the project's own .env.
  std::string outer = {};
  bool operator==(const EnvFiles&) const = default;
};

struct ComposeProject {
  Files files;
  // As for `docker compose -f`. Relative paths in them start at the directory of the first.
  std::vector<std::string> composeFiles;
  Variables variables = {};  // they override those of the project's .env file
  std::vector<std::string> profiles = {};
  // The one Compose file is of Rancher 1.x, and has a rancher-compose.yml beside it.
  bool isRancher = false;
  std::vector<std::string> warnings = {};  // for the plan
  EnvFiles envFiles = {};
};

struct FileEntry {
  std::string path;
  size_t size = 0;
};

// Returns `path` as seen from `directory`, or nothing if it is absolute or leads above the root.
// The root is the empty path.
std::optional<std::string> resolvePath(std::string_view directory, std::string_view path);
// Returns the path without its last segment.
std::string directoryOf(std::string_view path);
// Returns whether `path` is `directory` or is below it.
bool isWithin(std::string_view path, std::string_view directory);

// Returns the files that Compose uses without -f: the first of its default names that `exists` in
// the directory, and its override file.
std::vector<std::string> defaultComposeFiles(const std::string& directory,
                                             const std::function<bool(const std::string&)>& exists);

// Returns the entries of a list, sorted by path, that are `path` or are below it.
std::vector<FileEntry> filesWithin(const std::vector<FileEntry>& sorted, const std::string& path);

// Returns the name that Compose accepts for the project of a stack.
std::string composeProjectName(std::string_view stack);
// Splits the value of a variable such as COMPOSE_FILE at a separator that is not empty. Omits empty
// entries.
std::vector<std::string> splitComposeList(std::string_view text, std::string_view separator);

}  // namespace docker
