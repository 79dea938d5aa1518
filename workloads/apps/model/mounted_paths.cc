#include "workloads/apps/model/mounted_paths.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/api_error.h"
#include "base/digest.h"
#include "labels/text.h"

namespace apps {
namespace {

using docker::FileTree;
using docker::TreeEntry;
using PathForm = MountedPath::Form;

constexpr size_t maxMountedPaths = 256, maxMountedPathLength = 1024;
// Stands for the unknown directories above the project's.
constexpr std::string_view unknownDirectories = "^/^/^/^/^/^/^/^/^/^/^/^/^/^/^/^";

void addBindsOf(MountedPaths& paths, const std::string& stack, const std::string& key,
                const Json& service) {
  std::set<std::string_view> labeled;
  for (const labels::Part& each : labels::parts(base::text(at(service, "labels"), dataFilesLabel)))
    labeled.insert(each.text);
  const std::string_view user =
      base::text(service, "user").substr(0, base::text(service, "user").find(':'));
  for (const Json& volume : base::elements(service, "volumes")) {
    if (!isRelativeBind(volume)) continue;
    const std::string source(base::text(volume, "source")), position = paths.positionOf(source);
    MountedPath& path = paths.byPosition[position];
    if (path.name.empty())
      path = {docker::mountNameOf(position, paths.positionOf(".")), volumeNameOf(stack, source)};
    path.targets.emplace(std::string(stack).append("_").append(key), base::text(volume, "target"));
    path.isLabeled |= labeled.erase(base::text(volume, "target")) > 0;
    if (base::isTrue(volume, "read_only")) continue;
    path.isWritten = true;
    if (!user.empty() && user != "0" && user != "root") path.writers.emplace(user);
  }
  if (!labeled.empty())
    throw base::ApiError(400, "service " + key + ": the label " + dataFilesLabel + " has " +
                                  labels::shown(*labeled.begin()) +
                                  ", which is not the target of one of its relative bind mounts");
}

// A path that a link leads to is not part of the directory.
bool isReachedByLink(const FileTree& directory, std::string below) {
  for (; !below.empty(); below = docker::parentPath(below)) {
    const auto found = directory.find(below);
    if (found != directory.end() && found->second.kind == TreeEntry::Kind::link) return true;
  }
  return false;
}

std::string positionAbove(const MountedPaths& paths, const std::string& position) {
  for (std::string above = position; !(above = docker::parentPath(above)).empty();) {
    const auto found = paths.byPosition.find(above);
    if (found == paths.byPosition.end() || found->second.form == PathForm::content) continue;
    const std::string below = position.substr(above.size() + 1);
    return found->second.isFile() || isReachedByLink(found->second.files, below) ? "" : above;
  }
  return "";
}

}  // namespace

// It depends only on the path as it was written, and must not change between releases.
std::string volumeNameOf(const std::string& stack, const std::string& source) {
  const std::string path = docker::resolvePath("", source).value_or(source);
  const std::string name =
      path.empty() ? "project" : objectNameFrom(path.substr(path.rfind('/') + 1), 40);
  return stack + "_dir-" + name + (name == path ? "" : "-" + base::sha256(path).substr(0, 6));
}

std::string objectNameFrom(std::string text, size_t length) {
  RE2::GlobalReplace(&text, RE2("[^A-Za-z0-9-]", RE2::Latin1), "-");
  return text.substr(0, length);
}

std::string MountedPaths::positionOf(const std::string& source) const {
  const std::optional<std::string> position =
      docker::resolvePath(docker::childPath(unknownDirectories, directory), source);
  if (!position || position->empty() || source.size() > maxMountedPathLength)
    throw base::ApiError(400, "the path " + labels::shown(source) +
                                  " is too long, or too far above the project; use a shorter one");
  return *position;
}

bool isRelativeBind(const Json& volume) {
  return base::text(volume, "type") == "bind" && !base::text(volume, "source").starts_with('/');
}

MountedPaths findMountedPaths(const std::string& stack, const Json& model, std::string directory) {
  MountedPaths paths{std::move(directory)};
  for (const auto& [key, service] : membersOf(at(model, "services")))
    addBindsOf(paths, stack, key, *service);
  if (paths.byPosition.size() > maxMountedPaths)
    throw base::ApiError(400,
                         "the stack has more than 256 relative bind mounts; mount the "
                         "directories that contain them");
  return paths;
}

const MountedPath* dataDirectoryAbove(const MountedPaths& paths, const std::string& position) {
  const std::string above = positionAbove(paths, position);
  return above.empty() ? nullptr : &paths.byPosition.at(above);
}

// A directory comes before the paths in it.
void layOut(MountedPaths& paths, const std::set<std::string>& separate,
            const std::function<bool(const std::string& volume)>& hasSubpaths) {
  for (auto& [position, path] : paths.byPosition) {
    const std::string above = positionAbove(paths, position);
    const MountedPath* outer = dataDirectoryAbove(paths, position);
    const bool needsVolume =
        path.isFile() ? path.isLabeled
                      : path.isWritten || path.keepsVolume || path.files.empty() || outer;
    if (outer && hasSubpaths(outer->volume) &&
        !(needsVolume && separate.contains(path.ownVolume))) {
      path.form = PathForm::subpath;
      path.volume = outer->volume;
      path.subpath = docker::childPath(outer->subpath, position.substr(above.size() + 1));
    } else {
      path.form = needsVolume ? PathForm::volume : PathForm::content;
      path.volume = needsVolume ? path.ownVolume : "";
      path.subpath = needsVolume && path.isFile() ? position.substr(position.rfind('/') + 1) : "";
    }
  }
}

bool hasOwnFiles(const docker::FileTree& tree) {
  return std::ranges::any_of(tree, [](const auto& each) {
    const std::string path = "/" + each.first;
    return !each.second.isDirectory() && !path.ends_with("/.gitkeep") &&
           !path.ends_with("/.gitignore");
  });
}

FileTree volumeTreeOf(const MountedPaths& paths, const std::string& position) {
  const MountedPath& path = paths.byPosition.at(position);
  const TreeEntry emptyFile{.kind = TreeEntry::Kind::file, .mode = 0644};
  FileTree tree = path.isFile() || path.files.empty() ? FileTree{{"", {}}} : path.files;
  if (path.isFile()) tree[path.subpath] = path.files.empty() ? emptyFile : path.files.at("");
  // The directory's own listing lacks a part that was excluded, or that it no longer contains.
  for (const auto& [innerPosition, inner] : paths.byPosition) {
    const std::string below = docker::pathBelow(innerPosition, position).value_or("");
    if (inner.form != PathForm::subpath || inner.volume != path.volume || tree.contains(below))
      continue;
    for (const auto& [name, entry] : inner.files)
      docker::addEntry(tree, docker::childPath(below, name), entry);
  }
  // They only keep the directory in Git, and databases refuse a directory that is not empty.
  if (!hasOwnFiles(tree) && !path.isFile()) tree.erase(".gitignore");
  std::erase_if(tree, [](const auto& each) {
    return !each.second.isDirectory() && ("/" + each.first).ends_with("/.gitkeep");
  });
  std::set<std::string> writers;
  for (const auto& [innerPosition, inner] : paths.byPosition) {
    if (inner.volume == path.volume) writers.insert(inner.writers.begin(), inner.writers.end());
    const std::string below = docker::pathBelow(innerPosition, position).value_or("");
    if (below.empty() || isReachedByLink(tree, below)) continue;
    if (inner.form == PathForm::volume) {
      docker::removeEntries(tree, below);
      docker::addEntry(tree, below, inner.isFile() ? emptyFile : TreeEntry());
    } else if (inner.isLabeled && inner.volume == path.volume && !tree.contains(below)) {
      docker::addEntry(tree, below, emptyFile);
    }
  }
  // A file has only one owner.
  if (writers.size() > 1) {
    const uint32_t localOwner = tree.at("").owner;
    for (auto& each : tree) {
      if (each.second.owner == localOwner || each.second.owner == 0)
        each.second.mode |= each.second.isDirectory() ? 0777U : 0666U;
    }
  }
  return tree;
}

docker::Files filesAt(const docker::Files& files, const std::optional<std::string>& path) {
  docker::Files found;
  for (const auto& [name, content] : files) {
    const std::optional<std::string> below = path ? docker::pathBelow(name, *path) : std::nullopt;
    if (below) found[*below] = content;
  }
  return found;
}

FileTree withChangedFiles(FileTree tree, const docker::Files& before, const docker::Files& after,
                          const docker::KeepChunk& keep) {
  if (after.empty() && !before.empty()) return {};
  for (const auto& each : before) {
    if (!after.contains(each.first)) docker::removeEntries(tree, each.first);
  }
  for (const auto& [path, content] : after) {
    if (before.contains(path) && before.at(path) == content) continue;
    TreeEntry entry = docker::fileEntry(content, content.starts_with("#!") ? 0755 : 0644, keep);
    if (const auto known = tree.find(path); known != tree.end() && known->second.isFile()) {
      entry.mode = known->second.mode;
      entry.owner = known->second.owner;
      entry.group = known->second.group;
    }
    // The file takes the place of a link or a file above it.
    for (std::string above = path; !docker::addEntry(tree, path, entry);) {
      above = docker::parentPath(above);
      docker::removeEntries(tree, above);
    }
  }
  return tree;
}

// https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md
bool isLfsPointer(std::string_view content) {
  return content.size() < 1024 &&
         content.starts_with("version https://git-lfs.github.com/spec/v1") &&
         content.contains("\noid sha256:");
}

}  // namespace apps
