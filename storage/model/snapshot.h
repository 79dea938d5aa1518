#pragma once

// Snapshots as restic stores them. A snapshot has the same ID in every repository; it is a tag,
// because restic's own ID changes with each copy. Pure.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "labels/schedule.h"

namespace storage {

inline constexpr const char* beforeRestoreName = "before-restore";
// The snapshots before the revisions of a stack. Unlike other named ones, the oldest expire.
inline constexpr const char* beforeDeployName = "before-deploy";
inline constexpr size_t keptDeploySnapshots = 10;

struct Snapshot {
  std::string id;
  int64_t timeMs = 0;  // of the capture, since 1970
  std::string name = {};
  bool isDiverged = false;
  bool isManual = false;
  std::vector<std::string> with = {};  // the backup IDs of the other volumes of its group
  uint64_t size = 0;                   // bytes
  // restic's IDs, by the ID of the node or the name of the backup target.
  std::map<std::string, std::string> onNodes = {}, onTargets = {};
  std::map<std::string, std::string> damagedOn = {};  // by target; these are not in onTargets
  // The name of a volume of its group that lacks it, as far as that was examined.
  std::string lackedBy = {};
  // It is being taken of a whole stack, whose volumes need not be one group. This is not stored.
  bool isOfStack = false;
  std::string exclusions = {};  // of its directory at that time, one in each line

  // It has the data that a rollback has replaced.
  bool isReplaced() const { return name.starts_with(beforeRestoreName); }
  bool isReadable() const { return !onNodes.empty() || !onTargets.empty(); }
  bool isGood() const { return isReadable() && lackedBy.empty(); }
};
using SnapshotList = std::vector<Snapshot>;  // oldest first

// Marks a backup that cannot be read in full.
inline constexpr const char* damagedTag = "damaged";

// Returns the value of restic's --tag.
std::string tagsOf(const Snapshot& snapshot, const std::string& volumeName);

// Adds the output of `restic snapshots --json`. Snapshots that drover has not taken are left out.
void addSnapshots(SnapshotList& all, std::string_view json,
                  std::map<std::string, std::string> Snapshot::*where, const std::string& place);

// `reference` is a name, an ID or a prefix of one, or else empty or "latest" for the newest
// good snapshot up to `notAfterMs` that has not diverged or been replaced. Returns nullptr if there
// is none, and throws base::ApiError for an ambiguous prefix.
const Snapshot* findSnapshot(const SnapshotList& all, std::string_view reference,
                             int64_t notAfterMs = INT64_MAX);

// Returns those that none of the retentions keeps. Named, diverged and damaged snapshots never
// expire, and do not count. One that its group has only in part displaces no good one. Manual
// ones from `manualSinceMs` on stay.
SnapshotList expiredSnapshots(const SnapshotList& all,
                              std::span<const labels::Retention> retentions, int64_t manualSinceMs);

// Returns whether the dump is more than twice as large as the newest one. It then does not expire,
// because the database may have started on an empty disk.
bool outweighsNewest(const Snapshot& dump, const SnapshotList& all);

// Both are for a request to another node.
void writeSnapshot(base::JsonWriter& json, const Snapshot& snapshot);
Snapshot readSnapshot(const rapidjson::Value& json);

// Returns whether it is a valid name for a snapshot, a volume or a backup target.
bool isPlainName(std::string_view name);

}  // namespace storage
