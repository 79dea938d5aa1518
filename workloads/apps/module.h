#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "workloads/apps/deployer.h"
#include "workloads/apps/git_sync.h"
#include "workloads/apps/settings.h"
#include "workloads/apps/stack_routes.h"
#include "workloads/hooks/module.h"
#include "workloads/services/module.h"

namespace apps {

struct Module {
  Module(catalog::Context& c, scheduler::Module& placement, overlay::Module& overlay,
         ingress::Module& ingress, orchestrator::Module& orchestrator, services::Module& services,
         hooks::Module& hooks, services::StackData& data, const StackSettings& settings,
         const std::string& stateDir);

  const Site site;
  Git git;
  Catalogs catalogs;
  PortProbes portProbes;
  Stacks stacks;
  StackAccess access;
  Sources sources;
  Checks checks;
  ContentCopies copies;
  MountDelivery delivery;
  MountPlanner mounts;
  BuiltImages builtImages;
  Builder builder;
  Builds builds;
  BuildPlanner buildPlanner;
  Planner planner;
  StackEdits edits;
  Previews previews;
  Deployer deployer;
  GitSync gitSync;
};

}  // namespace apps
