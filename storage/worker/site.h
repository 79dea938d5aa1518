#pragma once

// What the operations and controllers of this folder share.

#include <string>

#include "base/keyed_lock.h"
#include "storage/model/settings_restore.h"
#include "storage/worker/jobs.h"
#include "storage/worker/meetings.h"
#include "storage/worker/pauses.h"
#include "storage/worker/reports.h"
#include "storage/worker/scratch.h"
#include "storage/worker/workers.h"
#include "workloads/orchestrator/create/container_create.h"
#include "workloads/orchestrator/failover/healing.h"
#include "workloads/orchestrator/failover/lost_after.h"
#include "workloads/orchestrator/failover/lost_hosts.h"
#include "workloads/orchestrator/move/relocation.h"
#include "workloads/services/leader/task_runner.h"
#include "workloads/services/leader/volume_homes.h"
#include "workloads/services/store/service_access.h"

namespace storage {

// The kinds of locks, by volume ID, in the order in which they are taken.
inline constexpr const char* backupLock = "backup";
inline constexpr const char* snapshotLock = "snapshot";
inline constexpr const char* stagingLock = "staging";  // of the directory that restores fill
inline constexpr const char* captureLock = "capture";
// By the name of a dump. A snapshot that stops its container takes it before captureLock.
inline constexpr const char* dumpLock = "dump";

struct Site {
  // What storage uses of the orchestrator and of the services.
  struct Orchestrator {
    orchestrator::ContainerCreate& creation;
    orchestrator::Relocation& relocation;
    orchestrator::LostAfter& lostAfter;
    orchestrator::LostHosts& lostHosts;
    orchestrator::Healing& healing;
  };
  struct Services {
    services::ServiceDirectory& directory;
    services::ServiceAccess& access;
    services::ServiceEvents& events;
    services::VolumeHomes& volumeHomes;
    services::TaskRunner& tasks;
  };

  Site(catalog::Context& c, scheduler::Scheduler& placement, volumes::VolumeClaims& names,
       const Orchestrator& containers, const Services& swarm, hooks::Runner& hooks,
       const StorageSettings& given, const orchestrator::HealingSettings& fencing,
       const std::string& stateDir, HostPrograms onHost)
      : context(c),
        scheduler(placement),
        claims(names),
        orchestrator(containers),
        services(swarm),
        settings(given),
        healing(fencing),
        programs(std::move(onHost)),
        directory(stateDir + "/storage"),
        locks(c.loop),
        peers(c),
        volumes(c.store, c.feed),
        workers(c, volumes, peers, locks, settings, programs),
        scratch(c, volumes, workers, locks),
        meetings(c.loop, peers),
        pauses(c, directory, programs),
        reports(c, volumes, peers, locks, hooks, swarm.events, directory + "/status") {}

  bool isHome(const Volume& volume) const { return !volume.removed && volume.home == peers.self(); }

  catalog::Context& context;
  scheduler::Scheduler& scheduler;
  volumes::VolumeClaims& claims;
  const Orchestrator orchestrator;
  const Services services;
  const StorageSettings settings;
  const orchestrator::HealingSettings& healing;
  const HostPrograms programs;
  const std::string directory;  // for this node's own files

  base::KeyedLock locks;
  Peers peers;
  Directory volumes;
  Workers workers;
  Scratch scratch;
  Meetings meetings;
  Pauses pauses;
  Reports reports;
  // Whether a scheduled command is running in this container of this node. May be null.
  std::function<bool(const std::string& container)> runsCommand;
  // The settings for the whole cluster. A restore returns its warnings. Both may be null.
  std::function<std::map<std::string, std::string>()> clusterSettings;
  std::function<base::Task<std::vector<std::string>>(SettingsRestore)> restoreSettings;
  // When each directory was last found on another file system than its own, by ID.
  std::map<std::string, int64_t> unmountedAt;
  // Where the bind mounts of this node's containers lead, as far as that was examined.
  std::map<std::string, std::string> realSources;
};

}  // namespace storage
