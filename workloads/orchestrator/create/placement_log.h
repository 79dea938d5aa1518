#pragma once

// Remembers why each container of this node was placed here, for `docker drover why`.
//
// Each reason is a small file that is named after the container's ID. A label would do as well, but
// every list, inspection, event and committed image would then have to hide it. The files only
// explain, so they are not synced, and a failure to write one does not fail the create.

#include <string>

#include "base/log.h"
#include "cluster/catalog/container_index.h"

namespace orchestrator {

class PlacementLog {
 public:
  // `index` and `log` must outlive it.
  PlacementLog(std::string directory, const catalog::ContainerIndex& index, base::Log& log)
      : directory_(std::move(directory)), index_(index), log_(log) {}

  void add(const std::string& container, std::string_view reason);
  // Returns an empty string if no reason is stored for this ID.
  std::string find(const std::string& container) const;

 private:
  void removeStale() const;

  std::string directory_;
  const catalog::ContainerIndex& index_;
  base::Log& log_;
  size_t added_ = 0;
};

}  // namespace orchestrator
