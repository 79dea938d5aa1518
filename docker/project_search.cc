#include "docker/project_search.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/api_error.h"
#include "base/text_file.h"

namespace docker {
namespace {

constexpr size_t maxExpandedPath = 4096;

// Compose accepts one value in place of most lists.
std::span<const base::YamlNode> asYamlList(const base::YamlNode& node) {
  return node.kind == base::YamlNode::Kind::list ? std::span(node.items) : std::span(&node, 1);
}

// Returns the short form of a value, or this member of its long form.
const base::YamlNode& shortOrMember(const base::YamlNode& node, std::string_view member) {
  return node.kind == base::YamlNode::Kind::map ? node[member] : node;
}

std::string dotEnvIn(const std::string& directory) {
  return directory.empty() ? ".env" : directory + "/.env";
}

// Accepts what Go's strconv.ParseBool accepts.
bool isTrueForCompose(std::string_view text) {
  return text == "1" || text == "t" || text == "T" || text == "true" || text == "True" ||
         text == "TRUE";
}

// Compose accepts any bytes except UTF-16, and its message about that does not name the cause.
std::string_view envFileText(const Files& read, const std::string& path) {
  base::refuseWideEncoding(read.at(path), path.substr(path.rfind('/') + 1));
  return base::withoutByteOrderMark(read.at(path));
}

VariableLookup recordingLookup(std::set<std::string>& names) {
  return [&names](const std::string& name) {
    names.insert(name);
    return std::optional<std::string_view>();
  };
}

}  // namespace

ProjectSearch::ProjectSearch(ProjectOptions options, List list)
    : options_(std::move(options)),
      list_(std::move(list)),
      projectName_(composeProjectName(options_.stack)),
      scopes_(1),
      variables_{"COMPOSE_PROFILES"} {
  selectEnvFiles();
}

std::vector<std::string> ProjectSearch::next(const Files& read) {
  if (unread_.empty() && !std::exchange(hasSelected_, true)) selectComposeFiles(read);
  while (unread_.empty() && !unscanned_.empty()) {
    for (const Document& each : std::exchange(unscanned_, {})) scan(each, read);
  }
  if (!unread_.empty() || std::exchange(hasAddedBinds_, true)) return std::exchange(unread_, {});
  for (const auto& [path, isRaw] : std::exchange(unscannedEnvFiles_, {}))
    noteEnvFile(envFileText(read, path), isRaw);
  variables_.erase("");
  // Bind mounts come last, because they are optional and must not use up the limits.
  for (const std::string& each : binds_) add(each);
  return std::exchange(unread_, {});
}

std::set<std::string> ProjectSearch::buildSecrets() const {
  std::set<std::string> keys = secretsOfBuilds_;
  std::erase_if(keys, [this](const std::string& each) { return secretsOfTasks_.contains(each); });
  return keys;
}

// Selects the files that Compose reads first, because they may set COMPOSE_FILE.
void ProjectSearch::selectEnvFiles() {
  EnvFiles& selected = options_.envFiles;
  if (!selected.named) {
    std::vector<std::string> paths = selectedPaths("COMPOSE_ENV_FILES", ",");
    if (!paths.empty() || isTrueForCompose(valueOf("COMPOSE_DISABLE_ENV_FILE").value_or("")))
      selected.named = std::move(paths);
  }
  if (!selected.named && options_.composeFiles.empty() && isFile(dotEnvIn(options_.directory)))
    selected.outer = dotEnvIn(options_.directory);
  std::vector<std::string>& first = scopes_.front().unreadFiles;
  if (selected.named) {
    selected.outer.clear();
    first = *selected.named;
  } else if (!selected.outer.empty()) {
    first = {selected.outer};
  }
  for (const std::string& each : first) requireSelected(each, "env file");
}

void ProjectSearch::selectComposeFiles(const Files& read) {
  loadScope(0, read);
  std::vector<std::string>& files = options_.composeFiles;
  if (files.empty()) {
    const std::string_view separator = valueOf("COMPOSE_PATH_SEPARATOR").value_or("");
    files = selectedPaths("COMPOSE_FILE", separator.empty() ? ":" : separator);
    for (const std::string& each : files) requireSelected(each, "COMPOSE_FILE entry");
  }
  if (files.empty())
    files = defaultComposeFiles(options_.directory,
                                [this](const std::string& path) { return isFile(path); });
  // COMPOSE_FILE may come after the invalid line.
  if (files.empty() && !envFileFault_.empty()) throw base::ApiError(400, envFileFault_);
  if (files.empty()) return;
  const std::string directory = directoryOf(files.front());
  for (const std::string& each : files) {
    requireSelected(each, "Compose file");
    addDocument({each, directory});
  }
  if (options_.envFiles.outer == dotEnvIn(directory)) {
    options_.envFiles.outer.clear();
  } else if (!options_.envFiles.named && requireIfFile(dotEnvIn(directory))) {
    scopes_.front().unreadFiles = {dotEnvIn(directory)};
  }
  for (const std::string& each : options_.extra) require(each);
}

// Returns the paths that a variable lists.
std::vector<std::string> ProjectSearch::selectedPaths(const std::string& variable,
                                                      std::string_view separator) {
  std::vector<std::string> paths = splitComposeList(valueOf(variable).value_or(""), separator);
  if (paths.size() > maxProjectFiles) throw base::ApiError(413, variable + " has too many entries");
  for (std::string& each : paths) {
    std::optional<std::string> path = options_.isLocal && each.starts_with('/')
                                          ? resolvePath("", "." + each)
                                          : resolvePath(options_.directory, each);
    if (!path)
      throw base::ApiError(400, std::string(variable).append(" names ").append(each).append(
                                    ", which is outside the project; use a relative path"));
    each = std::move(*path);
  }
  return paths;
}

void ProjectSearch::requireSelected(const std::string& path, const std::string& kind) {
  if (requireIfFile(path)) return;
  throw base::ApiError(400,
                       "the " + kind + (options_.isLocal ? " /" : " ") + path + " does not exist");
}

// Reads the files that define the scope's variables, and keeps the values that it already has.
void ProjectSearch::loadScope(size_t scope, const Files& read) {
  const VariableLookup overriding = [this, scope](const std::string& name) {
    variables_.insert(name);
    return valueIn(scope, name);
  };
  Variables defined;
  for (const std::string& path : std::exchange(scopes_[scope].unreadFiles, {})) {
    const base::Status status = readEnvFile(envFileText(read, path), overriding, defined);
    if (!status.ok()) envFileFault_ = path.substr(path.rfind('/') + 1) + ": " + status.why();
    charge(read.at(path).size());
    for (const auto& each : defined) charge(each.first.size() + each.second.size());
  }
  if (scope == 0 && defined.contains("COMPOSE_ENV_FILES"))
    warnings_.insert(
        "COMPOSE_ENV_FILES has no effect in an env file; set it in the shell, or use --env-file");
  scopes_[scope].variables.merge(defined);
}

std::optional<std::string_view> ProjectSearch::valueIn(size_t scope,
                                                       const std::string& name) const {
  if (name == "PWD") return ".";  // as it is when a node loads the project
  std::optional<std::string_view> value = options_.variables(name);
  if (value) return value;
  for (;; scope = scopes_[scope].parent) {
    if (const auto own = findVariable(scopes_[scope].variables, name)) value = own;
    if (scope == 0) return value;
  }
}

// Returns a value after the substitution of variables. Loading the project reports an invalid one.
std::string ProjectSearch::expand(const Document& document, const base::YamlNode& node) const {
  const VariableLookup lookup = [&](const std::string& name) -> std::optional<std::string_view> {
    if (name == "COMPOSE_PROJECT_NAME") return projectName_;
    return valueIn(document.scope, name);
  };
  return interpolate(node.text, lookup, maxExpandedPath).value_or("");
}

// Returns nothing if the value is missing, or is a path outside the files.
std::optional<std::string> ProjectSearch::pathIn(const Document& document,
                                                 const base::YamlNode& node) const {
  const std::string path = expand(document, node);
  if (path.empty() || path.starts_with('~')) return std::nullopt;
  return resolvePath(document.directory, path);
}

void ProjectSearch::noteVariables(const base::YamlNode& node) {
  if (node.text.contains('$')) interpolate(node.text, recordingLookup(variables_), maxProjectBytes);
  for (const base::YamlNode& each : node.items) noteVariables(each);
}

// The format raw has no substitution, but a line with only a name takes that variable.
void ProjectSearch::noteEnvFile(std::string_view text, bool isRaw) {
  if (!isRaw) {
    Variables ignored;
    static_cast<void>(readEnvFile(text, recordingLookup(variables_), ignored));
    return;
  }
  for (const std::string& line : splitComposeList(text, "\n")) {
    const size_t start = line.find_first_not_of(" \t");
    if (start != line.npos && line.find_first_of("=#") == line.npos)
      variables_.insert(line.substr(start, line.find('\r') - start));
  }
}

void ProjectSearch::scan(const Document& document, const Files& read) {
  loadScope(document.scope, read);
  charge(read.at(document.path).size());
  // Loading the project reports invalid YAML.
  const auto parsed = base::parseYamlDocuments(read.at(document.path));
  if (!parsed.ok()) {
    for (std::string& line : splitComposeList(read.at(document.path), "\n"))
      noteVariables({base::YamlNode::Kind::text, "", std::move(line), {}});
    return;
  }
  for (const base::YamlNode& top : parsed.value()) {
    noteVariables(top);
    for (const base::YamlNode& each : top["include"].items) scanInclude(document, each);
    for (const std::string_view kind : {"secrets", "configs"}) {
      for (const base::YamlNode& each : top[kind].items) {
        if (kind == "secrets" && options_.skippedSecrets.contains(each.key)) continue;
        if (const auto path = pathIn(document, each["file"])) require(*path);
        variables_.insert(expand(document, each["environment"]));
      }
    }
    for (const base::YamlNode& each : top["services"].items) scanService(document, each);
  }
}

// The first file of an include is its main file, and the others override it.
void ProjectSearch::scanInclude(const Document& document, const base::YamlNode& include) {
  std::vector<std::string> paths;
  for (const base::YamlNode& each : asYamlList(shortOrMember(include, "path"))) {
    if (const auto path = pathIn(document, each)) paths.push_back(*path);
  }
  if (paths.empty()) return;
  for (size_t each = document.scope; each != 0; each = scopes_[each].parent) {
    if (scopes_[each].mainFile == paths.front()) return;  // Compose reports the cycle
  }
  const std::string directory =
      pathIn(document, include["project_directory"]).value_or(directoryOf(paths.front()));
  Scope scope{document.scope, paths.front()};
  for (const base::YamlNode& each : asYamlList(include["env_file"])) {
    const std::optional<std::string> path = pathIn(document, each);
    if (path && requireIfFile(*path)) scope.unreadFiles.push_back(*path);
  }
  if (!include.has("env_file") && requireIfFile(dotEnvIn(directory)))
    scope.unreadFiles.push_back(dotEnvIn(directory));
  scopes_.push_back(std::move(scope));
  for (const std::string& each : paths) addDocument({each, directory, scopes_.size() - 1});
}

void ProjectSearch::scanService(const Document& document, const base::YamlNode& service) {
  if (const auto path = pathIn(document, service["extends"]["file"]))
    addDocument({*path, directoryOf(*path), document.scope});
  for (const char* key : {"env_file", "label_file"}) {
    for (const base::YamlNode& each : asYamlList(service[key])) scanEnvFile(document, each);
  }
  for (const base::YamlNode* list : {&service["environment"], &service["build"]["args"]}) {
    for (const base::YamlNode& each : list->items) {
      if (!each.key.empty() && each.text.empty()) variables_.insert(each.key);
      if (each.key.empty() && !each.text.contains('=')) variables_.insert(expand(document, each));
    }
  }
  for (const base::YamlNode& each : service["build"]["secrets"].items)
    secretsOfBuilds_.insert(expand(document, shortOrMember(each, "source")));
  for (const base::YamlNode& each : service["secrets"].items)
    secretsOfTasks_.insert(expand(document, shortOrMember(each, "source")));
  for (const base::YamlNode& each : service["volumes"].items) {
    std::string source = expand(document, shortOrMember(each, "source"));
    if (each.kind == base::YamlNode::Kind::text)
      source.resize(std::min(source.find(':'), source.size()));
    const bool isBind = each.has("type")
                            ? expand(document, each["type"]) == "bind" && !source.empty()
                            : source.starts_with('.');
    const std::optional<std::string> path = resolvePath(document.directory, source);
    if (isBind && path && !source.starts_with('~') && knownBinds_.insert(*path).second)
      binds_.push_back(*path);
  }
}

void ProjectSearch::scanEnvFile(const Document& document, const base::YamlNode& entry) {
  const base::YamlNode& written = shortOrMember(entry, "path");
  const std::optional<std::string> path = pathIn(document, written);
  if (path && requireIfFile(*path)) {
    unscannedEnvFiles_.emplace(*path, expand(document, entry["format"]) == "raw");
    return;
  }
  // Compose reports a required file. An optional one may exist on the user's machine.
  const std::string required = expand(document, entry["required"]);
  if (required.empty() || isTrueForCompose(required)) return;
  if (!path) {
    warnings_.insert("the optional env_file " + written.text +
                     " is skipped, because a stack can read only files with relative paths");
  } else if (written.text.contains('$')) {
    warnings_.insert("the optional env_file " + written.text +
                     " is skipped, because the stack has " + "no file " +
                     expand(document, written));
  }
}

void ProjectSearch::addDocument(Document document) {
  constexpr size_t bytesPerVisit = 4096;
  if (!visited_.emplace(document.path, document.directory, document.scope).second) return;
  charge(bytesPerVisit);
  if (!requireIfFile(document.path)) return;
  if (!std::ranges::contains(documents_, document.path)) documents_.push_back(document.path);
  unscanned_.push_back(std::move(document));
}

bool ProjectSearch::isFile(const std::string& path) const {
  const std::vector<FileEntry> entries = list_(path);
  return entries.size() == 1 && entries.front().path == path;
}

// Adds a file or a whole directory. Returns false, and adds nothing, if that exceeds the limits.
bool ProjectSearch::add(const std::string& path) {
  paths_.insert(path);
  std::vector<FileEntry> entries = list_(path);
  std::erase_if(entries, [this](const FileEntry& each) { return found_.contains(each.path); });
  size_t bytes = bytes_;
  for (const FileEntry& each : entries) bytes += each.size;
  if (bytes > maxProjectBytes || found_.size() + entries.size() > maxProjectFiles) return false;
  bytes_ = bytes;
  for (const FileEntry& each : entries) {
    found_.insert(each.path);
    unread_.push_back(each.path);
  }
  return true;
}

void ProjectSearch::require(const std::string& path) {
  if (add(path)) return;
  throw base::ApiError(413, "with " + path.substr(path.rfind('/') + 1) +
                                ", the stack exceeds the limit of 512 KiB in 256 files");
}

// A directory is not a file: .env is also a common name for a virtual environment of Python.
bool ProjectSearch::requireIfFile(const std::string& path) {
  paths_.insert(path);
  if (!isFile(path)) return false;
  require(path);
  return true;
}

// Limits the work, because a file is scanned once for each project that includes it.
void ProjectSearch::charge(size_t bytes) {
  scannedBytes_ += bytes;
  if (scannedBytes_ > 16 * maxProjectBytes)
    throw base::ApiError(413,
                         "the stack's includes and variables expand to more than 8 MiB; include "
                         "fewer files, or use shorter values");
}

ProjectSearch searchFiles(const Files& files, ProjectOptions options) {
  std::vector<FileEntry> entries;
  entries.reserve(files.size());
  for (const auto& [path, content] : files) entries.push_back({path, content.size()});
  ProjectSearch search(std::move(options), [entries = std::move(entries)](const std::string& path) {
    return filesWithin(entries, path);
  });
  while (!search.next(files).empty()) continue;
  return search;
}

}  // namespace docker
