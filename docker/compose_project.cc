#include "docker/compose_project.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace docker {

std::optional<std::string> resolvePath(std::string_view directory, std::string_view path) {
  if (path.starts_with('/') || path.contains('\0')) return std::nullopt;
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
  auto addFirst = [&](std::initializer_list<const char*> names) {
    for (const char* each : names) {
      std::string path = *resolvePath(directory, each);
      if (exists(path)) return files.push_back(std::move(path));
    }
  };
  addFirst({"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"});
  if (!files.empty())
    addFirst({"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
              "docker-compose.override.yaml"});
  return files;
}

std::vector<FileEntry> filesWithin(const std::vector<FileEntry>& sorted, const std::string& path) {
  std::vector<FileEntry> found;
  for (auto each = std::ranges::lower_bound(sorted, path, {}, &FileEntry::path);
       each != sorted.end() && each->path.starts_with(path); ++each) {
    if (isWithin(each->path, path)) found.push_back(*each);
  }
  return found;
}

std::string composeProjectName(std::string_view stack) {
  std::string name(stack);
  for (char& each : name)
    each = each == '.' ? '_' : static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  return name;
}

std::vector<std::string> splitComposeList(std::string_view text, std::string_view separator) {
  std::vector<std::string> entries;
  while (!text.empty()) {
    const std::string_view entry = text.substr(0, text.find(separator));
    if (!entry.empty()) entries.emplace_back(entry);
    text.remove_prefix(std::min(entry.size() + separator.size(), text.size()));
  }
  return entries;
}

}  // namespace docker
