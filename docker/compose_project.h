#pragma once

// A Compose project as a set of files in memory, and the search for the files that belong to one.
// Pure.

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace docker {

// The content of files, by relative paths without "." and "..".
using Files = std::map<std::string, std::string>;
using Variables = std::map<std::string, std::string>;

inline constexpr size_t maxProjectBytes = size_t{512} * 1024, maxProjectFiles = 256;

struct ComposeProject {
  Files files;
  // As for `docker compose -f`. Relative paths in them start at the directory of the first.
  std::vector<std::string> composeFiles;
  Variables variables = {};  // they override those of the project's .env file
  std::vector<std::string> profiles = {};
  // The one Compose file is of Rancher 1.x, and has a rancher-compose.yml beside it.
  bool isRancher = false;
  std::vector<std::string> warnings = {};  // for the plan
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

// Finds the files that Compose files refer to. The caller reads what next() returns and calls it
// again, until it returns nothing. A path that contains a variable is not found.
class ProjectSearch {
 public:
  // Returns the regular file with this path, or those below it. It may stop after more than
  // maxProjectFiles.
  using List = std::function<std::vector<FileEntry>(const std::string& path)>;
  // `extra` are further files and directories to include.
  ProjectSearch(std::vector<std::string> composeFiles, std::vector<std::string> extra, List list);

  // Throws base::ApiError if the project is too large.
  std::vector<std::string> next(const Files& read);

  // The variables that the files may take from the environment.
  const std::set<std::string>& variables() const { return variables_; }
  // The sources of bind mounts that were left out, because they exceed the limits.
  const std::vector<std::string>& tooLarge() const { return tooLarge_; }

 private:
  struct Document {
    std::string path, directory;  // relative paths in it start at `directory`
  };
  void scan(const Document& document, const std::string& text);
  void addDocument(const std::string& directory, std::string_view path, bool isIncluded);
  bool add(const std::string& path);
  void require(const std::string& directory, std::string_view path);

  List list_;
  std::vector<Document> unscanned_;
  std::set<std::string> documents_, found_, variables_;
  std::vector<std::string> binds_, unread_, tooLarge_;
  size_t bytes_ = 0;
};

}  // namespace docker
