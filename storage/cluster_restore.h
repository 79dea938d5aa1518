#pragma once

// Restores what ClusterBackup has saved into this cluster: objects, then volumes, then services and
// containers. Whatever exists already is left alone, so it can be repeated. It never creates an
// empty volume in place of one that had data.

#include <cstdint>

#include "storage/new_volumes.h"

namespace storage {

struct ClusterRestoreRequest {
  Target target;                   // with the old cluster's key
  bool takesOver = false;          // this cluster continues the backups there
  int64_t notAfterMs = INT64_MAX;  // for the saved state and for the volumes' backups
};
base::Task<> restoreCluster(Site& site, ClusterRestoreRequest request, Job& job);
// The result has the time of each saved state on a line.
base::Task<> listClusterStates(Site& site, Target target, Job& job);

}  // namespace storage
