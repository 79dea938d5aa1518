#pragma once

// Builds and connects the classes of this folder.

#include "hooks/module.h"
#include "monitoring/module.h"
#include "storage/module.h"

namespace alerts {

struct Module {
  Module(catalog::Context& c, overlay::Module& overlay, ingress::Module& ingress,
         services::Module& services, hooks::Module& hooks, storage::Module& storage,
         const monitoring::Module& monitoring);
};

}  // namespace alerts
