#pragma once

// Secrets and configs of this host's tasks, as files in memory that are mounted into their
// containers (task_files.h). They come before the container is made, and go when it is removed.

#include <filesystem>
#include <map>
#include <string>

#include "cluster/catalog/controller.h"
#include "workloads/services/spec/task_files.h"

namespace services {

class FileKeeper {
 public:
  // All must outlive it. `directory`: where each task has one; ends with a slash.
  explicit FileKeeper(const catalog::Runtime& runtime, std::string directory = taskDirectories);

  // {"task":<id>,"number":0,"owner":0,"group":0,"mode":292,"data":<base64>}. Throws
  // base::ApiError if it cannot be kept in memory.
  base::Task<> keep(std::string request);

 private:
  void reconcile();
  void reset();

  const cluster::Nodes& nodes_;
  base::Log& log_;
  const std::filesystem::path directory_;
  std::map<std::string, std::string> tasks_;  // by container of this host
  std::map<std::string, int> unknown_;  // passes since a task's directory has had no container
  catalog::Controller controller_;
};

// For keep().
std::string fileRequest(const std::string& task, const TaskFile& file, std::string_view data);

}  // namespace services
