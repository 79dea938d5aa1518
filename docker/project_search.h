#pragma once

// Finds the files and variables that Compose needs for a project. It selects the Compose files and
// the .env files as Compose does, and follows their references after it has substituted the
// variables. Pure. The functions throw base::ApiError: 400 if a selected file is missing or
// invalid, and 413 if the project is too large.

#include <deque>
#include <functional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/yaml_tree.h"
#include "docker/compose_project.h"

namespace docker {

// What the user of `docker compose` gives it. All paths start at the root of the files.
struct ProjectOptions {
  std::string stack = {};
  std::string directory = {};                  // the working directory
  std::vector<std::string> composeFiles = {};  // by default COMPOSE_FILE, or the default names
  EnvFiles envFiles = {};                      // by default COMPOSE_ENV_FILES, or .env
  std::vector<std::string> extra = {};         // further files and directories to include
  // In the role of the shell's variables.
  VariableLookup variables = [](const std::string&) { return std::optional<std::string_view>(); };
  // The root is that of this machine, so COMPOSE_FILE and COMPOSE_ENV_FILES may have absolute
  // paths.
  bool isLocal = false;
  std::set<std::string> skippedSecrets = {};  // keys whose files and variables do not count
};

// The caller reads what next() returns and calls it again, until it returns nothing. The other
// functions then return the results.
class ProjectSearch {
 public:
  // Returns the regular file with this path, or those below it. It may stop after more than
  // maxProjectFiles.
  using List = std::function<std::vector<FileEntry>(const std::string& path)>;
  ProjectSearch(ProjectOptions options, List list);

  std::vector<std::string> next(const Files& read);

  // Empty if none was named and the directory has none.
  const std::vector<std::string>& composeFiles() const { return options_.composeFiles; }
  const EnvFiles& envFiles() const { return options_.envFiles; }
  // The Compose files, and then those that they include or extend.
  const std::vector<std::string>& documents() const { return documents_; }
  // Every path that the project refers to, whether or not it exists.
  const std::set<std::string>& paths() const { return paths_; }
  // The variables that the files may take from the environment.
  const std::set<std::string>& variables() const { return variables_; }
  // Returns the keys of the secrets that only builds use, in services of any profile.
  std::set<std::string> buildSecrets() const;
  // Returns the value of a variable in the Compose files.
  std::optional<std::string_view> valueOf(const std::string& name) const {
    return valueIn(0, name);
  }
  // The sources of all relative bind mounts, whether or not they exist.
  const std::vector<std::string>& binds() const { return binds_; }
  // What Compose will ignore without a word.
  const std::set<std::string>& warnings() const { return warnings_; }

 private:
  // The variables of a project. An included file is a project of its own, whose variables yield to
  // those of its parent.
  struct Scope {
    size_t parent = 0;
    std::string mainFile = {};
    std::vector<std::string> unreadFiles = {};
    Variables variables = {};
  };
  struct Document {
    std::string path, directory;  // relative paths in it start at `directory`
    size_t scope = 0;
  };

  void selectEnvFiles();
  void selectComposeFiles(const Files& read);
  std::vector<std::string> selectedPaths(const std::string& variable, std::string_view separator);
  void requireSelected(const std::string& path, const std::string& kind);

  void loadScope(size_t scope, const Files& read);
  std::optional<std::string_view> valueIn(size_t scope, const std::string& name) const;
  std::string expand(const Document& document, const base::YamlNode& node) const;
  std::optional<std::string> pathIn(const Document& document, const base::YamlNode& node) const;
  void noteVariables(const base::YamlNode& node);
  void noteEnvFile(std::string_view text, bool isRaw);

  void scan(const Document& document, const Files& read);
  void scanInclude(const Document& document, const base::YamlNode& include);
  void scanService(const Document& document, const base::YamlNode& service);
  void scanEnvFile(const Document& document, const base::YamlNode& entry);
  void addDocument(Document document);

  bool isFile(const std::string& path) const;
  bool add(const std::string& path);
  void require(const std::string& path);
  bool requireIfFile(const std::string& path);
  void charge(size_t bytes);

  ProjectOptions options_;
  List list_;
  std::string projectName_;
  bool hasSelected_ = false, hasAddedBinds_ = false;
  std::string envFileFault_;
  std::deque<Scope> scopes_;  // the first is that of the Compose files
  std::vector<Document> unscanned_;
  std::set<std::pair<std::string, bool>> unscannedEnvFiles_;  // with whether the format is raw
  std::set<std::tuple<std::string, std::string, size_t>> visited_;  // the members of documents
  std::set<std::string> found_, paths_, variables_, knownBinds_, warnings_;
  std::set<std::string> secretsOfBuilds_, secretsOfTasks_;
  std::vector<std::string> documents_, binds_, unread_;
  size_t bytes_ = 0, scannedBytes_ = 0;
};

// Returns the finished search in files that are at hand. The variables of the options must outlive
// the result.
ProjectSearch searchFiles(const Files& files, ProjectOptions options);

}  // namespace docker
