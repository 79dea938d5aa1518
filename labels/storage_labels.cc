#include "labels/storage_labels.h"

#include <algorithm>

#include "base/json.h"
#include "base/json_scanner.h"
#include "labels/expression.h"
#include "labels/words.h"

namespace labels {
namespace {

constexpr uint64_t maxVolumeReplicas = 3;

// `range` describes the bounds, as in "of at least 15s".
std::chrono::milliseconds boundedDuration(
    std::string_view value, std::string_view range, std::chrono::milliseconds least,
    std::chrono::milliseconds most = std::chrono::milliseconds::max()) {
  const std::optional<std::chrono::milliseconds> length = parseLongDuration(value);
  if (!length || *length < least || *length > most)
    throw BadValue{0, shown(value) + " is not a duration " + std::string(range)};
  return *length;
}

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

// As in a Dockerfile, text that is not a JSON array is a shell command, such as `[ -f x ] && y`.
std::vector<std::string> hookCommand(std::string_view value) {
  const std::string_view text = trimmed(value);
  if (text.empty()) return {};
  const bool isJson = text.starts_with('[') && base::JsonScanner(text, 2).value();
  const rapidjson::Document json = base::parseJson(isJson ? text : "null");
  if (!json.IsArray() && !text.starts_with("[\"") && !text.starts_with("['"))
    return {"/bin/sh", "-c", std::string(text)};
  std::vector<std::string> words;
  for (const rapidjson::Value& each : base::elements(json)) {
    if (each.IsString()) words.emplace_back(base::asText(each));
  }
  if (words.empty() || words[0].empty() || words.size() != base::elements(json).size())
    throw BadValue{0, shown(text) + R"( is not a JSON array of strings, such as ["sync", "-f"])"};
  return words;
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

constexpr StorageKey storageKeyTable[] = {
    {"io.drover.snapshot.schedule", StorageKey::Kind::protection,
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
     [](std::string_view value, StorageValues& to) { to.hooks.pre = hookCommand(value); }},
    {"io.drover.snapshot.post", StorageKey::Kind::hook,
     [](std::string_view value, StorageValues& to) { to.hooks.post = hookCommand(value); }},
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
     [](std::string_view value, StorageValues& to) { to.probe.command = hookCommand(value); }},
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
