#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "storage/gate.h"
#include "storage/holder_duties.h"
#include "storage/home_duties.h"
#include "storage/loss_watch.h"
#include "storage/oversight.h"
#include "storage/requests.h"
#include "storage/restarts.h"
#include "storage/stack_snapshots.h"
#include "storage/views.h"
#include "workloads/hooks/module.h"
#include "workloads/services/module.h"

namespace storage {

struct Module {
  Module(catalog::Context& c, scheduler::Module& placement, volumes::Module& volumes,
         orchestrator::Module& orchestrator, services::Module& services, hooks::Module& hooks,
         const StorageSettings& settings, const orchestrator::HealingSettings& healing,
         const std::string& stateDir, const HostPrograms& programs)
      : site(c, placement.scheduler, volumes.claims,
             {orchestrator.creation, orchestrator.relocation, orchestrator.lostAfter,
              orchestrator.lostHosts, orchestrator.healing},
             {services.directory, services.access, services.events, services.volumeHomes,
              services.tasks},
             hooks.runner, settings, healing, stateDir, programs) {
    c.local.setGate(gate);
    orchestrator.localCreate.setVolumeProvider(operations.admission);
    auto tellScheduler = [this] { site.scheduler.setManagedVolumes(managedVolumes(site)); };
    site.volumes.onChange(tellScheduler);
    site.reports.onChange(tellScheduler);
    c.warnings.emplace_back([this] { return storageWarnings(site); });
    addStorageMetrics(site);
  }

  Site site;
  Operations operations{site};
  Freezer freezer{site};
  Gate gate{site, operations.writers, freezer};
  LossWatch losses{site};
  HomeDuties home{site, operations};
  HolderDuties holder{site};
  Restarts restarts{site};
  Failover failover{site};
  Oversight oversight{site};
  Requests requests{site, operations, failover};
  StackSnapshots stacks{site, operations, requests.atHome()};
};

}  // namespace storage
