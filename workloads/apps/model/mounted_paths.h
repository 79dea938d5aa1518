#pragma once

// The relative bind mounts of a project, and what each of their paths becomes in a stack. The rules
// are in docs/design/stacks.md. Pure.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "docker/compose_project.h"
#include "docker/file_tree.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {

// The targets of a service's single files that are data.
inline constexpr const char* dataFilesLabel = "io.drover.data-files";

struct MountedPath {
  enum class Form {
    content,  // read-only, and stored with the revision
    volume,   // data in a volume of its own
    subpath,  // data in the volume of a directory above it
  };

  // ---- from the Compose file
  std::string name;       // relative to the project's directory: ".", "./www" or "../shared"
  std::string ownVolume;  // the name that a volume of its own has
  bool isWritten = false, isLabeled = false;
  std::set<std::string> writers = {};                          // their users, except root
  std::set<std::pair<std::string, std::string>> targets = {};  // with the names of their services

  docker::FileTree files = {};  // the local ones
  bool hasVanished = false;     // the current revision has files for it, and now there are none
  bool keepsVolume = false;     // a written path below it has its data in this path's volume

  // ---- set by layOut()
  Form form = Form::content;
  std::string volume = {}, subpath = {};

  bool isFile() const { return files.empty() ? isLabeled : files.at("").isFile(); }
};

struct MountedPaths {
  // The project's directory, as far as it is known: on the client, or among the files.
  std::string directory;
  std::map<std::string, MountedPath> byPosition = {};
  std::string salt = "-";  // of the trees

  // Returns a path that is the same for all spellings of a source, and that is below the position
  // of each directory above it.
  std::string positionOf(const std::string& source) const;
};

// `model` is Compose's output. Throws base::ApiError.
MountedPaths findMountedPaths(const std::string& stack, const Json& model, std::string directory);
// Returns the name of the volume for a relative path.
std::string volumeNameOf(const std::string& stack, const std::string& source);
bool isRelativeBind(const Json& volume);

// Returns the nearest directory above the path that is data, or nullptr.
const MountedPath* dataDirectoryAbove(const MountedPaths& paths, const std::string& position);

// Decides the form of each path. A path in a data directory keeps a volume that is in `separate`,
// and gets one if the directory's volume cannot be mounted in parts.
void layOut(MountedPaths& paths, const std::set<std::string>& separate,
            const std::function<bool(const std::string& volume)>& hasSubpaths);

// Returns whether the tree has a file other than those that keep an empty directory in Git.
bool hasOwnFiles(const docker::FileTree& tree);

// Returns the files that are merged into the volume of a path with the form `volume`.
docker::FileTree volumeTreeOf(const MountedPaths& paths, const std::string& position);

// Returns the files at or below `path`, for a client that sends no modes.
docker::Files filesAt(const docker::Files& files, const std::optional<std::string>& path);
// Applies the differences between two results of filesAt() to a tree.
docker::FileTree withChangedFiles(docker::FileTree tree, const docker::Files& before,
                                  const docker::Files& after, const docker::KeepChunk& keep);

// Returns whether this is what Git stores in place of a file that is in Git LFS.
bool isLfsPointer(std::string_view content);

// Replaces the characters that the name of a volume or a config must not have.
std::string objectNameFrom(std::string text, size_t length);

}  // namespace apps
