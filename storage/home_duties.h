#pragma once

// Starts what is due for the volumes whose home is this node: the choice of replicas, syncs,
// snapshots, backups, verification, moves off a drained node, and whatever was interrupted.

#include <map>
#include <set>
#include <string>

#include "storage/cluster_backup.h"
#include "storage/jobs/arrivals.h"
#include "storage/replica_placement.h"

namespace storage {

// The operations on this node's volumes.
struct Operations {
  explicit Operations(Site& site)
      : writers(site),
        snapshots(site, writers),
        restores(site, snapshots),
        adoption(site),
        moves(site, adoption, snapshots),
        arrivals(site, moves),
        replicas(site),
        clusterBackup(site) {}

  Writers writers;
  Snapshots snapshots;
  Restores restores;
  Adoption adoption;
  Moves moves;
  Arrivals arrivals;
  ReplicaPlacement replicas;
  ClusterBackup clusterBackup;
};

class HomeDuties {
 public:
  HomeDuties(Site& site, Operations& operations);

 private:
  void reconcile();
  // Returns true if the volume is in the middle of a handover or a restore.
  bool continueOperation(const Volume& volume);
  void schedule(const Volume& volume, const std::vector<Volume>& group);
  void scheduleSync(const std::vector<Volume>& group);
  bool isDue(const labels::Schedule& schedule, int64_t last, const std::string& spreadBy);
  bool isObsolete(const Volume& volume) const;
  // Runs a chore whose error becomes the volume's.
  void run(const Volume& volume, const std::string& activity, base::Task<> task,
           milliseconds firstRetry, const char* hookEvent = nullptr);
  base::Task<> seedReplicas(Volume volume);
  base::Task<> takeScheduled(std::string id);
  base::Task<> backUpScheduled(std::string id);
  base::Task<> forget(std::string id);

  Site& site_;
  Operations& operations_;
  std::map<std::string, base::Time> syncedAt_;  // when a sync began, by volume
  // When retention was last applied, and the time of the newest snapshot then.
  struct Expiry {
    int64_t snapshot, time;
  };
  std::map<std::string, Expiry> expiries_;
  std::map<std::string, std::vector<std::string>> seeded_;  // the replicas that have a repository
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
