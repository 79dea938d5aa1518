#pragma once

// Saves the cluster's objects and the specs of its containers to every backup target, as the file
// cluster.json in the repository TARGET/cluster. docs/design/storage.md describes it.

#include <map>
#include <set>
#include <string>

#include "storage/jobs/backups.h"

namespace storage {

inline constexpr const char* clusterFile = "cluster.json";
inline constexpr uint64_t clusterFileVersion = 1;

class ClusterBackup {
 public:
  explicit ClusterBackup(Site& site);

  // Skips the targets to which this node has saved the same state. Throws the first error.
  base::Task<> saveAll();

 private:
  void reconcile();
  std::string describe(const Target& target) const;
  base::Task<> save(Target target);

  Site& site_;
  std::map<std::string, std::string> saved_;  // digests, by target
  std::set<std::string> failing_;
  base::Time nextAt_;
  std::map<std::string, base::Time> nextPruneAt_;
  catalog::Controller controller_;
};

}  // namespace storage
