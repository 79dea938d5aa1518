#pragma once

// Reads each storage label by itself. storage_policy.cc adds the defaults and checks combinations.
// Internal to this folder.

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "labels/storage_policy.h"

namespace labels {

inline constexpr const char* consistencyLabel = "io.drover.snapshot.consistency";
inline constexpr const char* backupScheduleLabel = "io.drover.backup.schedule";
inline constexpr const char* backupKeepLabel = "io.drover.backup.keep";
inline constexpr const char* backupVerifyLabel = "io.drover.backup.verify";
inline constexpr const char* backupDrillLabel = "io.drover.backup.drill";
inline constexpr const char* replicaConstraintLabel = "io.drover.replica.constraint";
inline constexpr const char* replicaIntervalLabel = "io.drover.replica.interval";
inline constexpr const char* maxLossLabel = "io.drover.failover.max-loss";

struct StorageValues {
  StoragePolicy policy;
  SnapshotHooks hooks;
  DrillProbe probe;
  PathSelection selection;
  Dump dump;
  TimeZone zone;
};

struct StorageKey {
  enum class Kind {
    protection,  // asks for snapshots, backups, replicas or failover; on a volume or a container
    hook,        // only on a container
    volume,      // only on a volume
  };
  const char* name;
  Kind kind;
  void (*read)(std::string_view value, StorageValues& values);  // throws BadValue
};

// Returns every storage label except io.drover.volumes, which has other uses too.
std::span<const StorageKey> storageKeys();
const StorageKey* findStorageKey(std::string_view name);

// Reads the key's label into `values`, if `labels` has it. A bad value leaves `values` unchanged.
std::optional<Problem> readStorageLabel(const StorageKey& key, const Labels& labels,
                                        StorageValues& values);

// `pattern` is a name, or a path that starts at the directory.
bool excludesEverything(std::string_view pattern);

// Returns why the container's mounts do not fit its selection of paths. `mounts` has the source of
// each mount point. Defined in storage_paths.cc.
std::optional<Problem> problemOfSelection(const Policy& container,
                                          const std::map<std::string, std::string>& mounts,
                                          std::vector<std::string>& warnings);

// Checks the storage labels of a container. Its volumes may supply further labels, so defaults are
// neither applied nor checked. Defined in storage_policy.cc.
DecodedStorage decodeContainerStorage(const Policy& container);

}  // namespace labels
