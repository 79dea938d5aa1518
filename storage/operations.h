#pragma once

// The operations on this node's volumes.

#include "storage/cluster_backup.h"
#include "storage/jobs/admission.h"
#include "storage/jobs/arrivals.h"
#include "storage/jobs/backups.h"
#include "storage/jobs/rollbacks.h"
#include "storage/replica_placement.h"

namespace storage {

struct Operations {
  explicit Operations(Site& site)
      : writers(site),
        snapshots(site, writers),
        backups(site, snapshots),
        restores(site),
        rollbacks(site, snapshots, restores),
        adoption(site),
        admission(site, adoption),
        moves(site, adoption, snapshots),
        arrivals(site, moves),
        replicas(site),
        clusterBackup(site) {}

  Writers writers;
  Snapshots snapshots;
  Backups backups;
  Restores restores;
  Rollbacks rollbacks;
  Adoption adoption;
  Admission admission;
  Moves moves;
  Arrivals arrivals;
  ReplicaPlacement replicas;
  ClusterBackup clusterBackup;
};

}  // namespace storage
