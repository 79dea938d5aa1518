#pragma once

// Builds and connects the classes of this folder.

#include "workloads/orchestrator/module.h"
#include "workloads/services/leader/autoscaler.h"
#include "workloads/services/leader/image_watch.h"
#include "workloads/services/leader/service_controller.h"
#include "workloads/services/leader/template_watch.h"
#include "workloads/services/leader/virtual_ips.h"
#include "workloads/services/node/file_keeper.h"
#include "workloads/services/node/local_restarts.h"
#include "workloads/services/node/sidekick_keeper.h"
#include "workloads/services/store/data_edits.h"
#include "workloads/services/store/node_events.h"
#include "workloads/services/store/service_access.h"
#include "workloads/services/webhooks/webhooks.h"

namespace services {

struct Module {
  // `swarmApi`: clients see an active swarm.
  Module(catalog::Context& c, scheduler::Module& placement, overlay::Module& overlay,
         ingress::Module& ingress, orchestrator::Module& orchestrator, bool swarmApi);

  ServiceDirectory directory;
  ServiceAccess access;
  ServiceEvents events;
  NodeEvents nodeEvents;
  SwarmNetworks swarmNetworks;
  ServiceEdits edits;
  DataEdits dataEdits;
  ImageUpdate images;
  Webhooks webhooks;
  FileKeeper taskFiles;
  FileDelivery fileDelivery;
  LocalRestarts localRestarts;
  SidekickKeeper sidekicks;
  VolumeHomes volumeHomes;
  TaskRunner tasks;
  ServiceController controller;
  Autoscaler autoscaler;
  ImageWatch imageWatch;
  VirtualIps virtualIps;
  TemplateWatch templates;
};

}  // namespace services
