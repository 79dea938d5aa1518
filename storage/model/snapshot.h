#pragma once

// Snapshots as restic stores them. A snapshot has the same ID in every repository; it is a tag,
// because restic's own ID changes with each copy. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "labels/schedule.h"

namespace storage {

struct Snapshot {
  std::string id;
  int64_t timeMs = 0;  // of the capture, since 1970
  std::string name = {};
  bool isDiverged = false;
  uint64_t size = 0;  // bytes
  // restic's IDs, by the ID of the node or the name of the backup target.
  std::map<std::string, std::string> onNodes = {}, onTargets = {};
};
using SnapshotList = std::vector<Snapshot>;  // oldest first

// Returns the value of restic's --tag.
std::string tagsOf(const Snapshot& snapshot, const std::string& volumeName);

// Adds the output of `restic snapshots --json`. Snapshots that drover has not taken are left out.
void addSnapshots(SnapshotList& all, std::string_view json,
                  std::map<std::string, std::string> Snapshot::*where, const std::string& place);

// `reference` is a name, an ID or a prefix of one, or else empty or "latest" for the newest
// snapshot up to `notAfterMs` that has not diverged. Returns nullptr if there is none, and throws
// base::ApiError for an ambiguous prefix.
const Snapshot* findSnapshot(const SnapshotList& all, std::string_view reference,
                             int64_t notAfterMs = INT64_MAX);

// Named and diverged snapshots never expire, and do not count for the retention.
SnapshotList expiredSnapshots(const SnapshotList& all, const labels::Retention& retention);

// Returns whether it is a valid name for a snapshot, a volume or a backup target.
bool isPlainName(std::string_view name);

}  // namespace storage
