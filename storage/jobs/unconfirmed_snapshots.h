#pragma once

// restic saves a snapshot of a shared volume before the home can confirm that no writer on another
// node has run meanwhile. A file names the snapshot until then, so that it is also discarded if
// droverd ends in between.

#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

// The start of the error of a snapshot that is discarded, because a writer may have run during it.
inline constexpr const char* snapshotDiscarded = "the snapshot was discarded";

// Runs `capture`, which saves the snapshot of these volumes, and discards that after such an error.
base::Task<> captureOrDiscard(Site& site, std::string snapshotId, std::vector<Volume> volumes,
                              base::Task<> capture);
// Discards what a cancelled snapshot or an earlier process has left. Returns whether a snapshot is
// still being captured, and may be left later.
base::Task<bool> discardUnconfirmedSnapshots(Site& site);

}  // namespace storage
