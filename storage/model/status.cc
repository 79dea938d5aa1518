#include "storage/model/status.h"

#include "base/json.h"
#include "storage/replication/disk_full.h"

namespace storage {

VolumeStatus durablePart(VolumeStatus status) {
  status.syncedAt.clear();
  status.pauseMs = 0;
  status.sentBytes = 0;
  // Only the next check or drill can tell whether these have ended.
  std::erase_if(status.errors, [](const auto& each) {
    return each.first != activity::targetCheck && each.first != activity::drill;
  });
  status.warnings.clear();
  return status;
}

VolumeStatus inEpoch(const VolumeStatus& status, uint64_t epoch) {
  VolumeStatus next = durablePart(status);
  next.epoch = epoch;
  next.identity = next.sequence = 0;
  next.hasFiles = next.freezes = false;
  next.usedUntil = 0;
  return next;
}

void followTarget(VolumeStatus& status, const std::string& target, int64_t now) {
  if (status.target == target) return;
  status.target = target;
  status.targetSince = now;
  status.lastBackup = status.lastTargetCheck = status.lastDrill = 0;
  status.errors.erase(activity::targetCheck);
  status.errors.erase(activity::drill);
}

bool isDiskFullError(std::string_view error) {
  return error.contains(replication::diskFullError);
}

std::string whyUnprotected(const Volume& volume, const VolumeStatus& status) {
  if (!volume.policyError.empty()) return volume.policyError;
  for (const char* each : {activity::targetCheck, activity::drill, activity::verification,
                           activity::snapshot, activity::relabel}) {
    const auto error = status.errors.find(each);
    if (error != status.errors.end()) return error->first + " failed: " + error->second;
  }
  return {};
}

std::string encodeStatus(const VolumeStatus& status) {
  base::JsonWriter json;
  json.object().member("epoch", status.epoch).member("identity", status.identity);
  json.member("lastSnapshot", status.lastSnapshot).member("lastBackup", status.lastBackup);
  json.member("lastVerify", status.lastVerify).member("lastPrune", status.lastPrune);
  json.member("pauseMs", status.pauseMs).member("sentBytes", status.sentBytes);
  json.member("newestSnapshot", status.newestSnapshotMs).member("target", status.target);
  json.member("targetSince", status.targetSince).member("lastTargetCheck", status.lastTargetCheck);
  json.member("targetChecks", status.targetChecks).member("lastDrill", status.lastDrill);
  json.member("sequence", status.sequence).member("hasFiles", status.hasFiles);
  json.member("usedUntil", status.usedUntil).member("freezes", status.freezes);
  json.members("errors", status.errors).members("warnings", status.warnings).list("synced");
  for (const auto& [node, time] : status.syncedAt)
    json.object().member("node", node).member("at", time).endObject();
  return json.endList().endObject().text();
}

std::optional<VolumeStatus> decodeStatus(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  if (!json.IsObject()) return std::nullopt;
  // The mask keeps arithmetic on these times from overflowing.
  auto time = [](const rapidjson::Value& object, const char* name, int bits) {
    return static_cast<int64_t>(base::number(object, name) & ((uint64_t{1} << bits) - 1));
  };
  VolumeStatus status;
  status.epoch = base::number(json, "epoch");
  status.identity = base::number(json, "identity");
  status.lastSnapshot = time(json, "lastSnapshot", 33);
  status.lastBackup = time(json, "lastBackup", 33);
  status.lastVerify = time(json, "lastVerify", 33);
  status.lastPrune = time(json, "lastPrune", 33);
  status.pauseMs = time(json, "pauseMs", 33);
  status.sentBytes = base::number(json, "sentBytes");
  status.newestSnapshotMs = time(json, "newestSnapshot", 43);
  status.target = base::text(json, "target");
  status.targetSince = time(json, "targetSince", 33);
  status.lastTargetCheck = time(json, "lastTargetCheck", 33);
  status.targetChecks = base::number(json, "targetChecks");
  status.lastDrill = time(json, "lastDrill", 33);
  status.sequence = base::number(json, "sequence");
  status.hasFiles = base::isTrue(json, "hasFiles");
  status.usedUntil = time(json, "usedUntil", 33);
  status.freezes = base::isTrue(json, "freezes");
  status.errors = base::textMap(json, "errors");
  status.warnings = base::textMap(json, "warnings");
  for (const rapidjson::Value& each : base::elements(json, "synced"))
    status.syncedAt[std::string(base::text(each, "node"))] = time(each, "at", 43);
  return status;
}

}  // namespace storage
