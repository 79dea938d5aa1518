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
  std::string atOption = {};       // makes a later run choose the same state and backups

  // Runs a step, and turns its error into a warning.
  base::Task<> attempt(std::string what, base::Task<> task);
};

// Creates an object under the ID that it has in the backup. Throws if this cluster has removed an
// object with that ID, because the store then accepts the create and keeps the removal.
template <class T>
base::Task<> createRestored(catalog::ObjectStore& store, catalog::ObjectKind<T> kind,
                            std::string id, T object) {
  co_await store.create(kind, id, object);
  if (!store.get(kind, id))
    throw std::runtime_error("it was removed in this cluster, which cannot use its ID again");
}

base::Task<Repository> openSavedCluster(Site& site, Target target);
// Returns the ID in the key of a stored object.
std::string idIn(const std::string& key);

}  // namespace storage
