#pragma once

// Keeps the containers of some volumes from writing for a moment, and runs their snapshot hooks.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "storage/jobs/users.h"

namespace storage {

class Writers {
 public:
  explicit Writers(Site& site);

  // Runs `capture` while the writers are paused or stopped, as the strictest policy of the volumes
  // says. Returns how long that took. With `pause`, it tries four times; `between` runs before each
  // repetition. `capture` returns false if the files changed meanwhile.
  base::Task<milliseconds> hold(std::vector<Volume> volumes,
                                std::function<base::Task<bool>()> capture,
                                std::function<base::Task<>()> between);
  // Runs `work` between the hooks of the writers. The second hook also runs after a failure.
  base::Task<> withHooks(std::vector<Volume> volumes, base::Task<> work);

  // Whether no container may start, because it would write during a capture.
  bool isStopping(const std::string& volume) const { return stopping_.contains(volume); }
  bool isActive() const { return !stopping_.empty(); }

 private:
  base::Task<std::vector<User>> writersOf(std::vector<Volume> volumes);
  base::Task<std::optional<milliseconds>> pauseOnce(std::vector<Volume> volumes, milliseconds limit,
                                                    base::Task<bool> capture, std::string& why);
  base::Task<> whileStopped(std::vector<Volume> volumes, base::Task<bool> capture);
  base::Task<> runHooks(std::vector<User> users, bool isBefore);
  base::Task<> runHook(User user, bool isBefore);
  base::Task<> reconcile();

  Site& site_;
  std::multiset<std::string> stopping_;  // names of volumes
  std::set<std::string> markers_;        // of stops that are under way
  std::vector<User> owedHooks_;          // of cancelled snapshots
  catalog::Controller controller_;
};

labels::Consistency strictestConsistency(const std::vector<Volume>& volumes);

}  // namespace storage
