#include "labels/storage_policy.h"

#include <algorithm>
#include <utility>

#include "base/spelling.h"
#include "labels/storage_labels.h"
#include "labels/text.h"

namespace labels {
namespace {

constexpr std::chrono::minutes failoverSyncInterval{1};
// About how long it takes to detect a failed node and to wait until it has fenced itself.
constexpr std::chrono::seconds failoverDelay{30};

bool volumesLabelIs(const Labels& labels, std::string_view word) {
  const auto found = labels.find(volumesLabel);
  return found != labels.end() && equalIgnoringCase(trimmed(found->second), word);
}

// Returns the policy as the labels state it, without the defaults that depend on other labels.
DecodedStorage readStatedPolicy(const Labels& labels, StorageKey::Kind ignored) {
  StorageValues values;
  for (const StorageKey& key : storageKeys()) {
    if (key.kind == ignored) continue;
    if (std::optional<Problem> problem = readStorageLabel(key, labels, values))
      return {{}, std::move(problem), {}};
  }
  StoragePolicy& policy = values.policy;
  policy.moves = volumesLabelIs(labels, "move");
  for (Schedule* each : {&policy.snapshots, &policy.backups, &policy.targetChecks, &policy.drills})
    each->zone = values.zone;
  return {std::move(values.policy), std::nullopt, {}};
}

void addStorageDefaults(const Labels& labels, StoragePolicy& policy) {
  const bool isProtected = std::ranges::any_of(storageKeys(), [&](const StorageKey& key) {
    return key.kind == StorageKey::Kind::protection && labels.contains(key.name);
  });
  if (!labels.contains(replicaCountLabel) && isProtected && !policy.isShared) policy.replicas = 1;
  const bool isReadDirectly = policy.isShared || (isProtected && policy.replicas == 0);
  if (!labels.contains(consistencyLabel) && isReadDirectly) policy.consistency = Consistency::none;
  if (policy.backupTarget.empty()) {
    policy.backups = policy.targetChecks = policy.drills = {};
  } else {
    if (!labels.contains(backupScheduleLabel)) policy.backups = Schedule::parse("24h");
    if (!labels.contains(backupVerifyLabel)) policy.targetChecks = Schedule::parse("24h");
  }
  if (policy.failsOver()) {
    policy.moves = true;
    if (!labels.contains(replicaIntervalLabel)) policy.syncInterval = failoverSyncInterval;
  }
  if (policy.replicas == 0) policy.syncInterval = {};
}

std::string inWholeSeconds(std::chrono::milliseconds length) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(length).count()) + "s";
}

Problem storageConflict(const char* label, const std::string& other, const std::string& why) {
  return {label, 0, "cannot be combined with " + other + ": " + why, ""};
}

std::optional<Problem> conflictOfSharing(const StoragePolicy& policy, bool asksForPause) {
  const std::string shared = std::string(sharedVolumeLabel) + "=true";
  if (policy.failsOver())
    return storageConflict(maxLossLabel, shared,
                           "every node already has the data; use io.drover.reschedule instead");
  if (policy.moves) return storageConflict(volumesLabel, shared, "every node already has the data");
  if (policy.replicas > 0)
    return storageConflict(replicaCountLabel, shared, "a shared volume has no replicas");
  if (asksForPause)
    return storageConflict(consistencyLabel, shared, "pause needs a replica; use none or stop");
  return std::nullopt;
}

std::optional<Problem> conflictOfFailover(const StoragePolicy& policy) {
  const std::string consistency = consistencyLabel;
  if (policy.consistency == Consistency::none)
    return storageConflict(maxLossLabel, consistency + "=none",
                           "the application may be unable to start from the replica; use pause");
  if (policy.consistency == Consistency::stop)
    return storageConflict(maxLossLabel, consistency + "=stop",
                           "every sync would stop the application; use pause");
  if (policy.maxLoss < 2 * policy.syncInterval)
    return Problem{maxLossLabel, 0,
                   "must be at least twice " + std::string(replicaIntervalLabel) + ", which is " +
                       inWholeSeconds(policy.syncInterval) + "; use at least " +
                       inWholeSeconds(2 * policy.syncInterval) + ", or a shorter interval",
                   ""};
  return std::nullopt;
}

// Works with and without defaults: an interval of 0 passes every check.
void checkStorageCombination(const Labels& labels, DecodedStorage& result) {
  const StoragePolicy& policy = result.policy;
  const bool asksForPause =
      labels.contains(consistencyLabel) && policy.consistency == Consistency::pause;
  const bool asksForNoReplica = labels.contains(replicaCountLabel) && policy.replicas == 0;
  const std::string noReplica = std::string(replicaCountLabel) + "=0";
  if (policy.isShared) {
    result.problem = conflictOfSharing(policy, asksForPause);
  } else if (asksForNoReplica && policy.failsOver()) {
    result.problem = storageConflict(maxLossLabel, noReplica, "failover needs a replica");
  } else if (asksForNoReplica && asksForPause) {
    result.problem =
        storageConflict(consistencyLabel, noReplica, "pause needs a replica; use none or stop");
  } else if (policy.failsOver()) {
    result.problem = conflictOfFailover(policy);
  }

  const std::chrono::milliseconds needed = policy.syncInterval + failoverDelay;
  if (!result.problem && policy.failsOver() && policy.maxLoss < needed)
    result.warnings.push_back(std::string(maxLossLabel) +
                              ": a failover may be refused, because detection and fencing count "
                              "towards the loss; use at least " +
                              inWholeSeconds(needed));
}

void warnOfUnusedStorageLabels(const Labels& labels, DecodedStorage& result) {
  const auto warn = [&](std::initializer_list<const char*> names, const char* missing) {
    for (const char* name : names) {
      if (labels.contains(name))
        result.warnings.push_back(std::string(name) + ": has no effect without " + missing);
    }
  };
  if (result.policy.backupTarget.empty())
    warn({backupScheduleLabel, backupKeepLabel, backupVerifyLabel, backupDrillLabel},
         backupTargetLabel);
  if (result.policy.replicas == 0)
    warn({replicaConstraintLabel, replicaIntervalLabel}, "a replica");
}

// Also true for near misses such as io.drover.replicas, which would otherwise protect nothing.
bool hasStoragePrefix(std::string_view name) {
  constexpr std::string_view prefix = "io.drover.";
  if (!name.starts_with(prefix)) return false;
  name.remove_prefix(prefix.size());
  name = name.substr(0, name.find('.'));
  if (name.ends_with('s')) name.remove_suffix(1);
  constexpr std::string_view groups[] = {"snapshot", "backup",  "replica",
                                         "failover", "restore", "shared"};
  return std::ranges::find(groups, name) != std::end(groups);
}

std::optional<Problem> problemOfVolumeLabel(const std::string& name) {
  if (const StorageKey* key = findStorageKey(name)) {
    if (key->kind != StorageKey::Kind::hook) return std::nullopt;
    return Problem{name, 0, "is a container label; set it on the container", ""};
  }
  const std::string lower = lowered(name);
  if (!hasStoragePrefix(lower)) return std::nullopt;
  std::vector<std::string> known;
  for (const StorageKey& key : storageKeys()) known.emplace_back(key.name);
  return Problem{name, 0, "unknown label", base::nearest(lower, known)};
}

std::optional<Problem> conflictOfContainer(const Policy& container, const StoragePolicy& policy) {
  if (container.global) {
    const Labels given = storageLabelsOf(container.labels);
    if (!given.empty())
      return Problem{given.begin()->first, 0,
                     "cannot be set on a global container: each node has its own volume of the "
                     "same name",
                     ""};
  }
  if (container.isTask && policy.consistency == Consistency::stop)
    return Problem{consistencyLabel, 0,
                   "cannot be stop for a service, which replaces a stopped task; use pause or none",
                   ""};
  if (container.losesVolumes && policy.failsOver())
    return storageConflict(maxLossLabel, std::string(volumesLabel) + "=empty",
                           "a failover takes the data along");
  return std::nullopt;
}

StorageValues hookValuesOf(const Labels& labels) {
  StorageValues values;
  for (const StorageKey& key : storageKeys()) {
    if (key.kind == StorageKey::Kind::hook) readStorageLabel(key, labels, values);
  }
  return values;
}

}  // namespace

Labels storageLabelsOf(const Labels& labels) {
  Labels found;
  for (const StorageKey& key : storageKeys()) {
    const auto label = labels.find(key.name);
    if (label != labels.end() && key.kind != StorageKey::Kind::hook) found.insert(*label);
  }
  if (volumesLabelIs(labels, "move")) found.emplace(volumesLabel, "move");
  return found;
}

DecodedStorage decodeStorage(const Labels& labels) {
  DecodedStorage result = readStatedPolicy(labels, StorageKey::Kind::hook);
  if (result.problem) return result;
  addStorageDefaults(labels, result.policy);
  checkStorageCombination(labels, result);
  if (!result.problem) warnOfUnusedStorageLabels(labels, result);
  return result;
}

std::optional<Problem> misspelledVolumeLabel(const Labels& labels) {
  constexpr std::string_view prefix = "io.drover.";
  // The prefix would count towards the distance that a spelling may have.
  std::vector<std::string> known{"lock", "node", "protected", "system", "volumes"};
  for (const StorageKey& key : storageKeys()) known.emplace_back(key.name + prefix.size());
  for (const auto& [name, value] : labels) {
    const std::string lower = lowered(name);
    if (!lower.starts_with(prefix)) continue;
    const std::string meant = base::nearest(lower.substr(prefix.size()), known);
    if (!meant.empty() && name != std::string(prefix) + meant)
      return Problem{name, 0, "unknown label", std::string(prefix) + meant};
  }
  return std::nullopt;
}

DecodedStorage decodeVolumeLabels(const Labels& labels) {
  for (const auto& [name, value] : labels) {
    if (std::optional<Problem> problem = problemOfVolumeLabel(name))
      return {{}, std::move(problem), {}};
    if (name == volumesLabel && !volumesLabelIs(labels, "move") && !volumesLabelIs(labels, "keep"))
      return {{},
              Problem{name, 1, shown(value) + " is not valid on a volume; use keep or move", ""},
              {}};
  }
  return decodeStorage(labels);
}

DecodedStorage decodeContainerStorage(const Policy& container) {
  DecodedStorage result = readStatedPolicy(container.labels, StorageKey::Kind::volume);
  if (!result.problem) checkStorageCombination(container.labels, result);
  if (!result.problem) result.problem = conflictOfContainer(container, result.policy);
  return result;
}

SnapshotHooks snapshotHooksOf(const Labels& labels) {
  return hookValuesOf(labels).hooks;
}

DrillProbe drillProbeOf(const Labels& labels) {
  return hookValuesOf(labels).probe;
}

PathSelection pathSelectionOf(const Labels& labels) {
  return hookValuesOf(labels).selection;
}

std::optional<Problem> problemOfExclusions(const std::string& value) {
  StorageValues values;
  return readStorageLabel(*findStorageKey(snapshotExcludeLabel), {{snapshotExcludeLabel, value}},
                          values);
}

Dump dumpOf(const Labels& labels) {
  return hookValuesOf(labels).dump;
}

}  // namespace labels
