#pragma once

// The functions of this folder that run programs on the host. Tests replace them. Both run on the
// thread pool.

#include <functional>
#include <string>
#include <vector>

#include "storage/worker/pause_guard.h"
#include "storage/worker/worker_image.h"

namespace storage {

struct HostPrograms {
  std::function<ImageFiles(const std::string& restic)> findImageFiles = storage::findImageFiles;
  std::function<base::Fd(std::vector<std::string>)> startPauseGuard = storage::startPauseGuard;
};

}  // namespace storage
