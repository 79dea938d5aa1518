#include "docker/compose_project.h"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

#include "base/api_error.h"
#include "base/yaml_tree.h"

namespace docker {
namespace {

// Compose accepts one value in place of most lists.
std::span<const base::YamlNode> asYamlList(const base::YamlNode& node) {
  return node.kind == base::YamlNode::Kind::list ? std::span(node.items) : std::span(&node, 1);
}

// Returns the short form of a value, or this member of its long form.
const base::YamlNode& shortOrMember(const base::YamlNode& node, std::string_view member) {
  return node.kind == base::YamlNode::Kind::map ? node[member] : node;
}

void addVariableNames(std::string_view text, std::set<std::string>& names) {
  for (size_t at = text.find('$'); at != text.npos; at = text.find('$', at)) {
    const std::string_view after = text.substr(++at, 1);
    if (after == "$" || after == "{") at++;
    if (after == "$") continue;
    const size_t start = at;
    while (at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) || text[at] == '_'))
      at++;
    if (at > start) names.emplace(text.substr(start, at - start));
  }
}

}  // namespace

std::optional<std::string> resolvePath(std::string_view directory, std::string_view path) {
  if (path.starts_with('/') || path.find('\0') != path.npos) return std::nullopt;
  std::string resolved(directory);
  while (!path.empty()) {
    const std::string_view segment = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(segment.size() + 1, path.size()));
    if (segment == "..") {
      if (resolved.empty()) return std::nullopt;
      resolved = directoryOf(resolved);
    } else if (!segment.empty() && segment != ".") {
      resolved.append(resolved.empty() ? "" : "/").append(segment);
    }
  }
  return resolved;
}

std::string directoryOf(std::string_view path) {
  const size_t slash = path.rfind('/');
  return std::string(path.substr(0, slash == path.npos ? 0 : slash));
}

bool isWithin(std::string_view path, std::string_view directory) {
  return directory.empty() || (path.starts_with(directory) &&
                               (path.size() == directory.size() || path[directory.size()] == '/'));
}

std::vector<std::string> defaultComposeFiles(
    const std::string& directory, const std::function<bool(const std::string&)>& exists) {
  std::vector<std::string> files;
  auto addFirst = [&](std::string_view suffix) {
    for (const char* stem : {"compose", "docker-compose"}) {
      for (const char* extension : {".yaml", ".yml"}) {
        std::string path = *resolvePath(directory, std::string(stem).append(suffix) + extension);
        if (exists(path)) return files.push_back(std::move(path));
      }
    }
  };
  addFirst("");
  if (!files.empty()) addFirst(".override");
  return files;
}

ProjectSearch::ProjectSearch(std::vector<std::string> composeFiles, std::vector<std::string> extra,
                             List list)
    : list_(std::move(list)) {
  const std::string directory = composeFiles.empty() ? "" : directoryOf(composeFiles.front());
  for (const std::string& each : composeFiles) {
    require("", each);
    if (documents_.insert(each).second) unscanned_.push_back({each, directory});
  }
  require(directory, ".env");
  for (const std::string& each : extra) require("", each);
}

std::vector<std::string> ProjectSearch::next(const Files& read) {
  while (unread_.empty() && !unscanned_.empty()) {
    for (const Document& each : std::exchange(unscanned_, {})) {
      if (auto file = read.find(each.path); file != read.end()) scan(each, file->second);
    }
  }
  // Bind mounts come last, because they are optional and must not use up the limits.
  if (unread_.empty()) {
    for (const std::string& each : std::exchange(binds_, {})) {
      if (!add(each)) tooLarge_.push_back(each);
    }
  }
  return std::exchange(unread_, {});
}

void ProjectSearch::scan(const Document& document, const std::string& text) {
  addVariableNames(text, variables_);
  // Loading the project reports invalid YAML.
  const base::Result<std::vector<base::YamlNode>> parsed = base::parseYamlDocuments(text);
  if (!parsed.ok()) return;
  const std::string& directory = document.directory;
  for (const base::YamlNode& top : parsed.value()) {
    for (const base::YamlNode& include : top["include"].items) {
      for (const base::YamlNode& each : asYamlList(shortOrMember(include, "path")))
        addDocument(directory, each.text, true);
      for (const base::YamlNode& each : asYamlList(include["env_file"]))
        require(directory, each.text);
    }
    for (const char* kind : {"secrets", "configs"}) {
      for (const base::YamlNode& each : top[kind].items) {
        require(directory, each["file"].text);
        variables_.insert(each["environment"].text);
      }
    }
    for (const base::YamlNode& service : top["services"].items) {
      addDocument(directory, service["extends"]["file"].text, false);
      for (const char* key : {"env_file", "label_file"}) {
        for (const base::YamlNode& each : asYamlList(service[key]))
          require(directory, shortOrMember(each, "path").text);
      }
      for (const base::YamlNode& each : service["environment"].items) {
        if (each.key.empty() ? each.text.find('=') == each.text.npos : each.text.empty())
          variables_.insert(each.key + each.text);
      }
      for (const base::YamlNode& each : service["volumes"].items) {
        std::string source = shortOrMember(each, "source").text;
        for (const std::string_view here : {"${PWD}", "$PWD"}) {
          if (source.starts_with(here)) source.replace(0, here.size(), ".");
        }
        if (!source.starts_with('.') && each["type"].text != "bind") continue;
        const auto path = resolvePath(directory, source.substr(0, source.find(':')));
        if (path && std::ranges::count(binds_, *path) == 0) binds_.push_back(*path);
      }
    }
  }
  variables_.erase("");
}

// An included file is a project of its own, with its own .env file.
void ProjectSearch::addDocument(const std::string& directory, std::string_view path,
                                bool isIncluded) {
  const std::optional<std::string> resolved = resolvePath(directory, path);
  if (path.empty() || !resolved || !documents_.insert(*resolved).second) return;
  require("", *resolved);
  if (isIncluded) require(directoryOf(*resolved), ".env");
  unscanned_.push_back({*resolved, directoryOf(*resolved)});
}

// Adds a file or a whole directory. Returns false, and adds nothing, if that exceeds the limits.
bool ProjectSearch::add(const std::string& path) {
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

void ProjectSearch::require(const std::string& directory, std::string_view path) {
  const std::optional<std::string> resolved = resolvePath(directory, path);
  if (path.empty() || !resolved || add(*resolved)) return;
  throw base::ApiError(413, "with " + resolved->substr(resolved->rfind('/') + 1) +
                                ", the stack exceeds the limit of 512 KiB in 256 files");
}

}  // namespace docker
