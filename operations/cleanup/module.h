#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "operations/cleanup/cleaner.h"
#include "operations/cleanup/large_logs.h"
#include "workloads/apps/module.h"

namespace cleanup {

struct Module {
  Module(catalog::Context& c, orchestrator::Module& orchestrator, services::Module& services,
         apps::Module& apps, const CleanupSettings& settings, const std::string& stateDir);

  DiskUse disk;
  NeededImages needed;
  Cleaner cleaner;
  LargeLogs logs;
};

}  // namespace cleanup
