#pragma once

// The operations on this node's volumes.

#include "storage/cluster_backup.h"
#include "storage/jobs/admission.h"
#include "storage/jobs/arrivals.h"
#include "storage/jobs/backups.h"
#include "storage/jobs/dump_adoption.h"
#include "storage/jobs/rollbacks.h"
#include "storage/replica_placement.h"

namespace storage {

struct Operations {
  explicit Operations(Site& site)
      : writers(site),
        dumps(site),
        snapshots(site, writers, dumps),
        backups(site, snapshots),
        restores(site),
        rollbacks(site, snapshots, restores),
        adoption(site),
        directories(site, adoption),
        dumpAdoption(site, adoption),
        admission(site, adoption, directories),
        moves(site, adoption, snapshots),
        arrivals(site, moves),
        replicas(site),
        clusterBackup(site) {}

  Writers writers;
  Dumps dumps;
  Snapshots snapshots;
  Backups backups;
  Restores restores;
  Rollbacks rollbacks;
  Adoption adoption;
  DirectoryAdoption directories;
  DumpAdoption dumpAdoption;
  Admission admission;
  Moves moves;
  Arrivals arrivals;
  ReplicaPlacement replicas;
  ClusterBackup clusterBackup;
};

}  // namespace storage
