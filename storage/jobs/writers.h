#pragma once

// Keeps the containers of some volumes from writing for a moment.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "storage/jobs/users.h"
#include "storage/worker/transfer.h"

namespace storage {

// The start of the error after a pause that took too long.
inline constexpr const char* pauseExceeded = "the pause exceeded io.drover.snapshot.max-pause";

class Writers {
 public:
  explicit Writers(Site& site);

  struct Hold {
    std::vector<Volume> volumes;
    std::function<base::Task<bool>()> capture;  // returns false if the files changed meanwhile
    std::function<base::Task<>()> between;      // runs before each repetition
    std::function<base::Task<>()> beforeStart;  // with `stop`, after the capture; may be null
  };
  // Captures while the writers are paused or stopped, as the strictest policy of the volumes says,
  // and returns how long that took. At one moment, the writers of all parts of `party` are held.
  // It tries four times, but only twice if the pause is too long.
  base::Task<milliseconds> hold(Hold hold, Party& party);

  // Whether no container may start, because it would write during a capture.
  bool isStopping(const std::string& volume) const { return stopping_.contains(volume); }

 private:
  base::Task<milliseconds> captureTogether(Hold hold, Party& party);
  base::Task<std::optional<milliseconds>> pauseOnce(std::vector<Volume> volumes,
                                                    base::Task<bool> capture, std::string& why);
  base::Task<> whileStopped(Hold hold, Party& party);
  base::Task<> reconcile();

  Site& site_;
  std::multiset<std::string> stopping_;  // names of volumes
  std::set<std::string> markers_;        // of stops that are under way
  catalog::Controller controller_;
};

// Returns the containers that a snapshot of these volumes stops.
base::Task<std::vector<User>> writersToStop(Site& site, std::vector<Volume> volumes);
// Waits, for at most an hour, until no scheduled command runs in a container that a snapshot of
// these volumes stops. Returns false if one still runs.
base::Task<bool> awaitCommands(Site& site, std::vector<Volume> volumes, Progress progress);
// No further command starts in those containers until `held` is released. With `waits`, it also
// waits for one that has started since awaitCommands().
base::Task<> holdCommands(Site& site, std::vector<Volume> volumes, bool waits,
                          base::KeyedLock::Guard& held);
bool areCommandsHeld(const Site& site, const std::string& container);

labels::Consistency strictestConsistency(const std::vector<Volume>& volumes);

}  // namespace storage
