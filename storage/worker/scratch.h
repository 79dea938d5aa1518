#pragma once

// Hidden volumes and containers that one job needs for a while. A node removes such a volume once
// no container mounts it, and such a container once its job no longer holds its lock, so that
// nothing stays behind after a cancellation or a restart of droverd.

#include <string>

#include "base/keyed_lock.h"
#include "storage/worker/workers.h"

namespace storage {

// The kind of the lock, by the container's name.
inline constexpr const char* scratchLock = "scratch";

// Returns a value for workerName() or JobNeeds::store.
std::string newScratchId();

class Scratch {
 public:
  Scratch(catalog::Context& context, Directory& volumes, Workers& workers,
          const base::KeyedLock& locks);

  // To be called when one is created on this node, and when its job ends.
  void watch();

 private:
  base::Task<> reconcile();
  base::Task<rapidjson::Document> list(std::string path);

  Workers& workers_;
  const base::KeyedLock& locks_;
  bool hasLooked_ = false;
  catalog::Controller controller_;
};

}  // namespace storage
