#pragma once

// What the steps of one cluster restore share.

#include <cstdint>
#include <string>

#include "storage/new_volumes.h"

namespace storage {

struct RestoreRun {
  Job& job;
  Target target;
  int64_t notAfterMs = INT64_MAX;
  rapidjson::Document state = {};  // as ClusterBackup has saved it
  bool wasTakenOver = false;       // by an earlier run
  std::string subject = {};        // of the current step, for warnings

  // Runs a step, and turns its error into a warning.
  base::Task<> attempt(std::string what, base::Task<> task);
};

base::Task<Repository> openSavedCluster(Site& site, Target target);
// Returns the ID in the key of a stored object.
std::string idIn(const std::string& key);

}  // namespace storage
