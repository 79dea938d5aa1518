#pragma once

// Secrets and configs as files of a task: where they are in its container, and where its host has
// them, in memory. Also the trees of files that a stack's relative bind mounts have become. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include <rapidjson/fwd.h>

namespace services {

struct TaskFile {
  std::string kind;    // "secret" or "config"
  std::string object;  // id
  std::string target;  // in the container
  uint32_t owner = 0, group = 0;
  uint32_t mode = 0444;
  size_t number = 0;  // among those of its task
};

// Those that this ContainerSpec asks for. What is for the engine itself (a config's Runtime) is no
// file.
std::vector<TaskFile> filesOf(const rapidjson::Value& containerSpec);

// In the file system of a host. Of /run nothing is ever on a disk, nor left after a boot.
inline constexpr const char* taskDirectories = "/run/drover/tasks/";
std::string pathOf(const std::string& task, const TaskFile& file);

// The type of a mount whose source is PATH@TREE. A node of an earlier release passes it to its
// engine, which rejects it, so that the task does not start without its files.
inline constexpr const char* contentMountType = "content";
// The trees to merge into the task's volumes: VOLUME=TREE,VOLUME=TREE.
inline constexpr const char* volumeTreesLabel = "io.drover.files";

struct DataVolume {
  std::string name, tree;
  std::vector<std::string> mounted = {}, writable = {};  // subpaths; the root is the empty one
};

struct MountedTrees {
  std::vector<std::string> content;  // in the order of their mounts
  std::vector<DataVolume> data;      // only volumes that the container mounts
  bool empty() const { return content.empty() && data.empty(); }
};
MountedTrees treesOf(const rapidjson::Value& containerSpec);
// Returns the path of the link to an element of MountedTrees::content, on the task's host.
std::string contentPathOf(const std::string& task, size_t number);

}  // namespace services
