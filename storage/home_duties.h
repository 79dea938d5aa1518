#pragma once

// Starts what is due for the volumes whose home is this node: the choice of replicas, syncs,
// snapshots, backups, checks, drills, moves off a drained node, and whatever was interrupted.

#include <map>
#include <set>
#include <string>

#include "storage/operations.h"

namespace storage {

class HomeDuties {
 public:
  HomeDuties(Site& site, Operations& operations);

 private:
  // What this process remembers of a volume.
  struct Memory {
    labels::Labels labels;
    std::optional<base::Time> syncedAt;                    // when the last sync began
    int64_t expiredAt = 0;                                 // when retention was last applied,
    std::pair<int64_t, int64_t> expiredAfter;              // and newestOf() then
    std::pair<uint64_t, std::vector<std::string>> seeded;  // the epoch and its replicas
  };
  void reconcile();
  Memory& memoryOf(const Volume& volume);
  // Returns true if the volume is in the middle of a handover or a restore.
  bool continueOperation(const Volume& volume);
  void reportObstacles(const Volume& volume);
  void scheduleGroup(const Volume& volume);
  void scheduleChecks(const Volume& volume);
  void scheduleUpkeep(const Volume& volume);
  void scheduleSync(const std::vector<Volume>& group);
  bool isDue(const labels::Schedule& schedule, int64_t last, const std::string& spreadBy);
  bool isObsolete(const Volume& volume) const;
  // Runs a chore whose error becomes the volume's.
  void run(const Volume& volume, const std::string& activity, base::Task<> task,
           milliseconds firstRetry, const char* hookEvent = nullptr);
  base::Task<> sync(std::vector<Volume> group);
  base::Task<> seed(Volume volume);
  base::Task<> backUp(std::vector<Volume> group, std::vector<std::string> due);
  base::Task<> drill(std::string id);
  base::Task<> forget(std::string id);

  Site& site_;
  Operations& operations_;
  std::map<std::string, Memory> memories_;  // by volume
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
