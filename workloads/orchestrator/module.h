#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "ingress/module.h"
#include "workloads/orchestrator/create/container_create.h"
#include "workloads/orchestrator/failover/fencing.h"
#include "workloads/orchestrator/failover/healing.h"
#include "workloads/orchestrator/failover/recovery.h"
#include "workloads/orchestrator/global/global_containers.h"
#include "workloads/orchestrator/images/admin_images.h"
#include "workloads/orchestrator/images/base_images.h"
#include "workloads/orchestrator/images/layer_exports.h"
#include "workloads/orchestrator/images/saved_tags.h"
#include "workloads/orchestrator/move/draining.h"
#include "workloads/orchestrator/move/rebalance_settings.h"
#include "workloads/orchestrator/move/rebalancing.h"
#include "workloads/orchestrator/names/name_conflicts.h"
#include "workloads/volumes/module.h"

namespace orchestrator {

struct Module {
  Module(catalog::Context& c, scheduler::Module& placement, volumes::Module& volumes,
         overlay::Module& overlay, ingress::Module& ingress, const HealingSettings& failover,
         const RebalanceSettings& rebalance, const std::string& stateDir);

  CatchUp catchUp;
  ImageTransfer images;
  BaseImages baseImages;
  SavedTags savedTags;
  LayerExports layerExports;
  NameClaims names;
  NameConflicts nameConflicts;
  ContainerRename renames;
  PlacementLog placements;
  AdminImages adminImages;
  LocalCreate localCreate;
  ContainerCreate creation;
  GlobalContainers globals;
  Successors successors;
  ContainerMove moves;
  Relocation relocation;
  Rebalancing rebalancing;
  Draining draining;
  LostAfter lostAfter;
  LostHosts lostHosts;
  Healing healing;
  Fencing fencing;
  Recovery recovery;
};

}  // namespace orchestrator
