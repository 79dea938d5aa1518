#include "labels/storage_labels.h"

#include <algorithm>

#include "base/spelling.h"
#include "docker/mount_source.h"
#include "labels/command.h"
#include "labels/expression.h"
#include "labels/words.h"

namespace labels {
namespace {

constexpr uint64_t maxVolumeReplicas = 3;

std::string storageName(const Part& part, std::string_view kind) {
  const auto isAlphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  const auto isAllowed = [&](char c) {
    return isAlphanumeric(c) || c == '_' || c == '.' || c == '-';
  };
  if (part.text.empty() || !isAlphanumeric(part.text[0]) ||
      !std::ranges::all_of(part.text, isAllowed))
    throw BadValue{part.at, shown(part.text) + " is not a valid " + std::string(kind) +
                                " name; it must match [a-zA-Z0-9][a-zA-Z0-9_.-]*"};
  return std::string(part.text);
}

void readSnapshotConsistency(std::string_view value, StorageValues& values) {
  values.policy.consistency = chosen<Consistency>(
      value, "consistency",
      {{"pause", Consistency::pause}, {"stop", Consistency::stop}, {"none", Consistency::none}});
}

void readSnapshotGroup(std::string_view value, StorageValues& values) {
  values.policy.isAlone = meansOff(value);
  if (!values.policy.isAlone) values.policy.group = storageName({trimmed(value), 0}, "group");
}

void readReplicaCount(std::string_view value, StorageValues& values) {
  const std::optional<uint64_t> count = parseCount(value);
  if (!count || *count > maxVolumeReplicas)
    throw BadValue{0, shown(value) + " is not a number of replicas from 0 to " +
                          std::to_string(maxVolumeReplicas)};
  values.policy.replicas = *count;
}

void readReplicaConstraint(std::string_view value, StorageValues& values) {
  Budget budget;
  values.policy.replicaConstraints = parseExpression(value, Use::constraint, budget);
}

// The minimum is twice the shortest interval. "0" is refused, because it reads as "no loss".
void readMaxLoss(std::string_view value, StorageValues& values) {
  if (meansOff(value)) return;
  values.policy.maxLoss =
      boundedDuration(value, "of at least 30s, such as 5m, or off", std::chrono::seconds(30));
}

void readRestoreSource(std::string_view value, StorageValues& values) {
  const std::vector<Part> given = parts(value, '@');
  if (given.empty() || given.size() > 2)
    throw BadValue{0, shown(value) + " is not VOLUME or VOLUME@SNAPSHOT"};
  std::string volume = storageName(given[0], "volume");
  if (given.size() == 2) values.policy.restoreSnapshot = storageName(given[1], "snapshot");
  values.policy.restoreVolume = std::move(volume);
}

std::vector<Part> listedPaths(std::string_view value) {
  constexpr size_t maxPaths = 100, maxLength = 1024;
  std::vector<Part> given;
  // A block scalar of YAML has one on each line.
  for (const Part& line : parts(value, '\n')) {
    for (const Part& each : givenParts(line.text)) given.push_back({each.text, line.at + each.at});
  }
  if (given.size() > maxPaths) throw BadValue{0, "has more than 100 entries"};
  for (const Part& each : given) {
    if (each.text.size() > maxLength || hasControls(each.text))
      throw BadValue{each.at, shown(each.text) + " is not a valid path"};
  }
  return given;
}

void readSelectedPaths(std::string_view value, StorageValues& values) {
  if (meansOff(value)) return;
  values.selection.isAll = equalIgnoringCase(trimmed(value), "all");
  if (values.selection.isAll) return;
  std::vector<std::string> paths;
  for (const Part& each : listedPaths(value)) {
    if (!each.text.starts_with('/'))
      throw BadValue{each.at, shown(each.text) +
                                  " is not a path in the container; use mount points such as "
                                  "/data, or all"};
    paths.push_back(docker::cleanSource(each.text));
  }
  if (paths.empty()) throw BadValue{0, "is empty; use mount points such as /data, all or off"};
  values.selection.paths = std::move(paths);
}

void readExcludedPaths(std::string_view value, StorageValues& values) {
  std::vector<std::string> patterns;
  for (const Part& each : listedPaths(value)) {
    std::string pattern = docker::cleanSource(each.text);
    if (pattern.ends_with('/')) pattern.pop_back();
    if (pattern.contains("**") || pattern.find_first_of("[\\!") != pattern.npos)
      throw BadValue{each.at, shown(each.text) + " has a wildcard other than * and ?"};
    if (!pattern.starts_with('/') && pattern.contains('/'))
      throw BadValue{each.at, shown(each.text) +
                                  " is neither an absolute path, such as /data/cache, nor a name, "
                                  "such as *.log"};
    if (excludesEverything(pattern))
      throw BadValue{each.at, shown(each.text) + " would exclude everything"};
    patterns.push_back(std::move(pattern));
  }
  values.selection.excluded = std::move(patterns);
}

// One word without a slash is meant as a preset, so that a typo does not become a command.
void readDump(std::string_view value, StorageValues& values) {
  const std::string word = lowered(trimmed(value));
  if (meansOff(word)) return;
  if (word.find_first_of(" \t\n/[") != word.npos) {
    values.dump.command = commandIn(value);
    return;
  }
  const std::vector<std::string> presets{"postgres", "mysql", "mariadb", "mongodb"};
  const std::string preset = word == "postgresql" ? "postgres" : word == "mongo" ? "mongodb" : word;
  if (!std::ranges::contains(presets, preset))
    throw BadValue{0,
                   shown(value) +
                       " is not postgres, mysql, mariadb or mongodb; write a command of one word "
                       "with its path",
                   base::nearest(word, presets)};
  values.dump.preset = preset;
}

constexpr StorageKey storageKeyTable[] = {
    {snapshotPathsLabel, StorageKey::Kind::hook, readSelectedPaths},
    {snapshotExcludeLabel, StorageKey::Kind::hook, readExcludedPaths},
    {dumpLabel, StorageKey::Kind::hook, readDump},
    {"io.drover.snapshot.dump-load", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) { to.dump.load = commandIn(value); }},
    {"io.drover.snapshot.dump-timeout", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) {
       to.dump.timeout = boundedDuration(value, "from 1s to 48h", std::chrono::seconds(1),
                                         std::chrono::hours(48));
     }},
    {"io.drover.snapshot.timezone", StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) { to.zone = TimeZone::parse(value); }},
    {snapshotScheduleLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.snapshots = Schedule::parse(value);
     }},
    {"io.drover.snapshot.keep", StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.snapshotsKept = Retention::parse(value);
     }},
    {consistencyLabel, StorageKey::Kind::protection, readSnapshotConsistency},
    {"io.drover.snapshot.max-pause", StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.maxPause = boundedDuration(
           value, "from 100ms to 5m", std::chrono::milliseconds(100), std::chrono::minutes(5));
     }},
    {"io.drover.snapshot.group", StorageKey::Kind::protection, readSnapshotGroup},
    {"io.drover.snapshot.pre", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) { to.hooks.pre = commandIn(value); }},
    {"io.drover.snapshot.post", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) { to.hooks.post = commandIn(value); }},
    {"io.drover.snapshot.hook-timeout", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) {
       to.hooks.timeout = boundedDuration(value, "of at least 1s", std::chrono::seconds(1));
     }},
    {backupTargetLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.backupTarget = storageName({trimmed(value), 0}, "backup target");
     }},
    {backupScheduleLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) { to.policy.backups = Schedule::parse(value); }},
    {backupKeepLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.backupsKept = Retention::parse(value);
     }},
    {backupVerifyLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.targetChecks = Schedule::parse(value);
     }},
    {backupDrillLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) { to.policy.drills = Schedule::parse(value); }},
    {"io.drover.backup.drill-command", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) { to.probe.command = commandIn(value); }},
    {"io.drover.backup.drill-timeout", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) {
       to.probe.timeout = boundedDuration(value, "from 1s to 24h", std::chrono::seconds(1),
                                          std::chrono::hours(24));
     }},
    {replicaCountLabel, StorageKey::Kind::protection, readReplicaCount},
    {replicaConstraintLabel, StorageKey::Kind::protection, readReplicaConstraint},
    {replicaIntervalLabel, StorageKey::Kind::protection,
     [](std::string_view value, StorageValues& to) {
       to.policy.syncInterval = boundedDuration(value, "of at least 15s", std::chrono::seconds(15));
     }},
    {maxLossLabel, StorageKey::Kind::protection, readMaxLoss},
    {restoreFromLabel, StorageKey::Kind::volume, readRestoreSource},
    {sharedVolumeLabel, StorageKey::Kind::volume,
     [](std::string_view value, StorageValues& to) { to.policy.isShared = yesOrNo(value); }}};

}  // namespace

bool excludesEverything(std::string_view pattern) {
  const bool namesHiddenFiles = pattern == ".*" || pattern.ends_with("/.*");
  const char* wildcards = !pattern.contains('*') ? "/." : "/.*?";
  return !namesHiddenFiles && pattern.find_first_not_of(wildcards) == pattern.npos;
}

std::span<const StorageKey> storageKeys() {
  return storageKeyTable;
}

const StorageKey* findStorageKey(std::string_view name) {
  for (const StorageKey& key : storageKeyTable) {
    if (name == key.name) return &key;
  }
  return nullptr;
}

std::optional<Problem> readStorageLabel(const StorageKey& key, const Labels& labels,
                                        StorageValues& values) {
  const auto found = labels.find(key.name);
  if (found == labels.end()) return std::nullopt;
  try {
    key.read(found->second, values);
    return std::nullopt;
  } catch (const BadValue& bad) {
    return Problem{key.name, characterAt(found->second, bad.at), bad.what, bad.nearest};
  }
}

}  // namespace labels
