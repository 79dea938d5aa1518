#pragma once

// Chooses the replicas of this node's volumes, and warns of what would keep a failover from
// working.

#include <map>
#include <string>
#include <vector>

#include "storage/jobs/groups.h"

namespace storage {

class ReplicaPlacement {
 public:
  explicit ReplicaPlacement(Site& site);

  // Returns false if the volume's replicas should change.
  bool isSettled(const Volume& volume, const std::vector<Volume>& group);
  // Changes them, once the new nodes have proved that they can run a worker.
  base::Task<> settle(std::string id);

 private:
  // What the volume's containers need. It is costly to find, so it is kept for a while.
  struct Needs {
    base::Time validUntil;
    std::map<std::string, std::string> misfits;  // the reason, by node
    std::string warning;
    std::vector<std::string> volumes = {};  // the names of all that change their home with it
  };
  std::vector<std::string> wanted(const Volume& volume, const std::vector<Volume>& group);
  const Needs& needsOf(const Volume& volume);

  Site& site_;
  std::map<std::string, base::Time> downSince_, unusableUntil_;  // by node
  std::map<std::string, Needs> needs_;                           // by volume
  std::string lastRefusal_;
};

}  // namespace storage
