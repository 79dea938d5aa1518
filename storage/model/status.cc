#include "storage/model/status.h"

#include "base/json.h"

namespace storage {

std::string encodeStatus(const VolumeStatus& status) {
  base::JsonWriter json;
  json.object().member("epoch", status.epoch).member("identity", status.identity);
  json.member("lastSnapshot", status.lastSnapshot).member("lastBackup", status.lastBackup);
  json.member("lastVerify", status.lastVerify).member("lastPrune", status.lastPrune);
  json.member("pauseMs", status.pauseMs).member("sentBytes", status.sentBytes);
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
  status.errors = base::textMap(json, "errors");
  status.warnings = base::textMap(json, "warnings");
  for (const rapidjson::Value& each : base::elements(json, "synced"))
    status.syncedAt[std::string(base::text(each, "node"))] = time(each, "at", 43);
  return status;
}

}  // namespace storage
