#pragma once

// How full the disks are on which this node's engine stores images.

#include <string>
#include <vector>

#include "cluster/catalog/context.h"

namespace cleanup {

class DiskUse {
 public:
  // All must outlive it.
  explicit DiskUse(catalog::Context& c) : c_(c) {}

  // Returns 0 while the engine does not respond.
  base::Task<int> usedPercent();

 private:
  catalog::Context& c_;
  std::vector<std::string> directories_;
};

}  // namespace cleanup
