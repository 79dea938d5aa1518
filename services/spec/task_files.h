#pragma once

// Secrets and configs as files of a task: where they are in its container, and where its host has
// them, in memory. Pure.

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

}  // namespace services
