#pragma once

// Builds and connects the classes of this folder.

#include "operations/alerts/monitor.h"
#include "operations/alerts/observer.h"
#include "workloads/hooks/module.h"

namespace alerts {

struct Module {
  Module(catalog::Context& c, overlay::Module& overlay, ingress::Module& ingress,
         services::Module& services, hooks::Module& hooks, storage::Module& storage,
         const monitoring::Module& monitoring, const providers::Module& providers,
         cron::Module& cron);

  Observer observer;
  Monitor monitor;
  catalog::Controller repetition;
};

}  // namespace alerts
