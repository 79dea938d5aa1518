#pragma once

// How the bind mounts of containers relate to the protected directories of their host. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "storage/model/volume.h"

namespace storage {

struct BindMount {
  std::string source, target;
  bool isWritable = false;
};

enum class Overlap : uint8_t {
  none,
  inside,    // the mount is the directory, or a part that its snapshots have
  contains,  // the mount is above it, and is no system directory such as /
};
Overlap overlapOf(const Volume& directory, std::string_view source);
// Returns the path of a mount that is inside, relative to the directory.
std::string pathInside(const HostDirectory& directory, std::string_view source);

// Returns the value of HostDirectory::links. `realSources` has the real path of each bind mount.
std::map<std::string, std::string> linksOf(const HostDirectory& directory,
                                           const std::map<std::string, std::string>& realSources);

// Returns false for sockets, devices and the directories of the operating system.
bool mayHoldUserData(std::string_view source);

// A directory that a container's labels select.
struct SelectedDirectory {
  std::string source;
  labels::Labels labels;  // its policy, with the exclusions relative to it
  bool isExplicit = false;
};
// Returns outer directories first.
std::vector<SelectedDirectory> selectedDirectories(const labels::Labels& container,
                                                   const std::vector<BindMount>& mounts);
// Returns the container's labels that apply to a directory or a dump, with a default schedule.
labels::Labels stationaryLabelsOf(const labels::Labels& container);

// Returns the directory's exclusions, one on each line (storage/replication/exclusions.h). The
// mount points of `mounts` are added.
std::string exclusionsOf(const Volume& volume, const std::vector<std::string>& mounts = {});

}  // namespace storage
