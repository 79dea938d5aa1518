#pragma once

// What a node does with its copies of volumes that it is not, or no longer, the home of. It deletes
// data only when the volume's object says so, never because an object is missing.

#include <set>
#include <string>

#include "storage/jobs/repositories.h"
#include "storage/jobs/users.h"

namespace storage {

class HolderDuties {
 public:
  explicit HolderDuties(Site& site);

 private:
  void reconcile();
  void leaveCluster();
  // Returns false while the engine has containers that mount the volume.
  base::Task<std::vector<User>> dismissUsers(Volume volume);
  base::Task<> saveDiverged(Volume volume);
  base::Task<> retire(Volume volume);
  base::Task<> trimArchive(Volume volume);
  base::Task<> release(std::string id);
  base::Task<> deleteStore(std::string id);

  Site& site_;
  std::map<std::string, base::Time> workerCheckedAt_;  // by volume
  std::set<std::string> trimmed_;
  Chores chores_;
  catalog::Controller controller_;
  base::Scope leaving_;
};

}  // namespace storage
