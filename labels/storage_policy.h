#pragma once

// The labels that give a volume snapshots, backups, replicas and failover. Pure.

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "labels/policy.h"
#include "labels/problem.h"
#include "labels/schedule.h"

namespace labels {

enum class Consistency { pause, stop, none };

inline constexpr const char* restoreFromLabel = "io.drover.restore.from";
inline constexpr const char* sharedVolumeLabel = "io.drover.shared";
inline constexpr const char* replicaCountLabel = "io.drover.replica.count";
inline constexpr const char* volumesLabel = "io.drover.volumes";
inline constexpr const char* snapshotScheduleLabel = "io.drover.snapshot.schedule";
inline constexpr const char* backupTargetLabel = "io.drover.backup.target";
inline constexpr const char* snapshotPathsLabel = "io.drover.snapshot.paths";
inline constexpr const char* snapshotExcludeLabel = "io.drover.snapshot.exclude";
inline constexpr const char* dumpLabel = "io.drover.snapshot.dump";

struct StoragePolicy {
  Schedule snapshots;
  Retention snapshotsKept{.last = 12, .hourly = 24, .daily = 7, .weekly = 4};
  Consistency consistency = Consistency::pause;
  std::chrono::milliseconds maxPause{5'000};
  std::string group;     // joins the volumes of several containers
  bool isAlone = false;  // it joins no group, not even that of its own container

  std::string backupTarget;
  Schedule backups;  // on only with a target
  Retention backupsKept{.daily = 7, .weekly = 4, .monthly = 12};
  Schedule targetChecks, drills;  // also on only with a target

  size_t replicas = 0;
  std::vector<Rule> replicaConstraints;
  std::chrono::milliseconds syncInterval{0};  // 0: only for snapshots
  std::chrono::milliseconds maxLoss{0};       // 0: no failover

  bool moves = false;  // on a drain; failover implies it
  bool isShared = false;
  std::string restoreVolume, restoreSnapshot;  // of io.drover.restore.from

  bool failsOver() const { return maxLoss.count() > 0; }
};

// Returns the labels that belong to a volume's policy. These exclude a container's hooks, and
// io.drover.volumes unless it is `move`.
Labels storageLabelsOf(const Labels& labels);

struct DecodedStorage {
  StoragePolicy policy;
  std::optional<Problem> problem;
  std::vector<std::string> warnings;
};
// Reads the policy with its defaults, and checks that its labels fit together. Other labels are
// ignored.
DecodedStorage decodeStorage(const Labels& labels);
// The same for the labels of a volume that is being created. An unknown label in a storage prefix,
// or one that only containers can have, is a problem.
DecodedStorage decodeVolumeLabels(const Labels& labels);

// Returns the first label of a volume that is nearly one of ours, such as io.drover.bakup.target.
// It is only for new requests, because existing volumes and services may have such a label.
std::optional<Problem> misspelledVolumeLabel(const Labels& labels);

// The commands that run in a container around a snapshot. Each is empty or an argument vector.
struct SnapshotHooks {
  std::vector<std::string> pre, post;
  std::chrono::milliseconds timeout{300'000};
};
// Invalid values count as missing; decode() rejects them when the container is created.
SnapshotHooks snapshotHooksOf(const Labels& labels);

// What proves that a container works on a restored backup.
struct DrillProbe {
  std::vector<std::string> command;  // empty for the container's health check
  std::chrono::milliseconds timeout{300'000};
};
DrillProbe drillProbeOf(const Labels& labels);

// The bind mounts of a container that get snapshots.
struct PathSelection {
  bool isAll = false;              // every writable one that holds data
  std::vector<std::string> paths;  // mount points in the container
  // Absolute paths, or names at any depth. `*` and `?` match within a name.
  std::vector<std::string> excluded;
  bool isOn() const { return isAll || !paths.empty(); }
};
PathSelection pathSelectionOf(const Labels& labels);
// Returns what is wrong with a value of io.drover.snapshot.exclude.
std::optional<Problem> problemOfExclusions(const std::string& value);

// What writes a container's database to standard output.
struct Dump {
  std::string preset;                      // such as "postgres"; empty for a command
  std::vector<std::string> command, load;  // `load` reads a dump from standard input
  std::chrono::milliseconds timeout = std::chrono::hours(6);
  bool isOn() const { return !preset.empty() || !command.empty(); }
};
Dump dumpOf(const Labels& labels);

}  // namespace labels
