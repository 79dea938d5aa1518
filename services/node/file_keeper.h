#pragma once

// Secrets and configs of this host's tasks, as files in memory that are mounted into their
// containers (task_files.h). They come before the container is made, and go when it is removed.

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "catalog/record_feed.h"
#include "cluster/nodes.h"
#include "services/spec/task_files.h"

namespace services {

class FileKeeper {
 public:
  // All must outlive it. `directory`: where each task has one; ends with a slash.
  FileKeeper(base::Loop& loop, const cluster::Nodes& nodes, base::Log& log,
             std::string directory = taskDirectories);
  FileKeeper(const FileKeeper&) = delete;
  FileKeeper& operator=(const FileKeeper&) = delete;

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  // {"task":<id>,"number":0,"owner":0,"group":0,"mode":292,"data":<base64>}. Throws
  // base::ApiError if it cannot be kept in memory.
  base::Task<> keep(std::string request);

 private:
  void tidy();

  const cluster::Nodes& nodes_;
  base::Log& log_;
  const std::filesystem::path directory_;
  std::map<std::string, std::string> tasks_;  // by container of this host
  std::set<std::string> unknown_;             // directories of tasks that had no container lately
  base::Timer later_;
};

// For keep().
std::string fileRequest(const std::string& task, const TaskFile& file, std::string_view data);

}  // namespace services
