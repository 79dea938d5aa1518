#pragma once

// Builds and connects the classes of this folder.

#include "monitoring/module.h"
#include "providers/module.h"
#include "storage/module.h"

namespace pools {

struct Module {
  Module(catalog::Context& c, scheduler::Module& placement, orchestrator::Module& orchestrator,
         services::Module& services, storage::Module& storage, monitoring::Module& monitoring,
         providers::Module& providers);

  // For doctor and `docker info`.
  std::vector<std::string> warnings() const { return {}; }
};

}  // namespace pools
