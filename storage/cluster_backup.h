#pragma once

// Saves the cluster's objects and the specs of its containers to every backup target, as the file
// cluster.json in the repository TARGET/cluster. docs/design/storage.md describes it.

#include <map>
#include <set>
#include <string>

#include "storage/jobs/targets.h"

namespace storage {

inline constexpr const char* clusterFile = "cluster.json";
inline constexpr uint64_t clusterFileVersion = 1;

struct SavedState {
  std::string resticId;
  int64_t timeMs = 0;  // since 1970
};
// Returns those in TARGET/cluster, oldest first.
base::Task<std::vector<SavedState>> listSavedStates(Repository repository);

class ClusterBackup {
 public:
  explicit ClusterBackup(Site& site);

  // Skips the targets to which this node has saved the same state. Throws the first error.
  base::Task<> saveAll();

 private:
  void reconcile();
  std::string describe(const Target& target) const;
  base::Task<> save(Target target);
  bool isUpkeepDue(const Target& target);
  base::Task<> repair(Repository repository, Repository::Damage damage, std::string state);

  Site& site_;
  std::map<std::string, std::string> saved_;  // digests, by target
  std::set<std::string> failing_;
  base::Time nextAt_;
  std::map<std::string, base::Time> nextUpkeepAt_;
  catalog::Controller controller_;
};

}  // namespace storage
