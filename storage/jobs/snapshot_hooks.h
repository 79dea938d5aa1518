#pragma once

// Runs the commands io.drover.snapshot.pre and .post. A file records each `post` that is owed, so
// that an application does not stay locked after a cancellation or a restart of droverd.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "storage/jobs/users.h"

namespace storage {

class SnapshotHooks {
 public:
  explicit SnapshotHooks(Site& site);

  // Runs `work` between the hooks of the running writers. The second also runs after a failure.
  base::Task<> around(std::vector<Volume> volumes, base::Task<> work);

 private:
  base::Task<> runAllHooks(std::vector<User> users, bool isBefore);
  base::Task<> runHook(User user, bool isBefore);
  base::Task<> runOwed(std::string node, std::string container);
  base::Task<> awaitPre(User user, std::vector<std::string> execs);
  base::Task<> reconcile();

  Site& site_;
  std::set<std::string> markers_;             // of snapshots that are under way
  std::map<std::string, int> endedAttempts_;  // of an owed `post`, by container
  catalog::Controller controller_;
};

}  // namespace storage
