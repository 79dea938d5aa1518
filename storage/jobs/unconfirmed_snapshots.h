#pragma once

// restic saves a snapshot of a shared volume before the home can confirm that no writer on another
// node has run meanwhile. A file names the snapshot until then, so that it is also discarded if
// droverd ends in between.

#include <set>
#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

// The start of the error of a snapshot that is discarded, because a writer may have run during it.
inline constexpr const char* snapshotDiscarded = "the snapshot was discarded";

class UnconfirmedSnapshots {
 public:
  explicit UnconfirmedSnapshots(Site& site);

  // Runs `capture`, which saves the snapshot of these volumes, and discards that after such an
  // error.
  base::Task<> captureOrDiscard(std::string snapshotId, std::vector<Volume> volumes,
                                base::Task<> capture);

 private:
  base::Task<> reconcile();

  Site& site_;
  std::set<std::string> markers_;  // of snapshots that are under way
  catalog::Controller controller_;
};

}  // namespace storage
