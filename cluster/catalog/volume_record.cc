#include "cluster/catalog/volume_record.h"

#include "base/json.h"
#include "docker/internal_objects.h"
#include "labels/protection_labels.h"
#include "labels/storage_policy.h"

namespace catalog {

bool isOffDiskType(std::string_view type) {
  return type == "nfs" || type == "nfs4" || type == "cifs" || type == "smb3" || type == "ceph" ||
         type == "tmpfs";
}

std::optional<Records> volumeRecords(std::string_view list) {
  std::optional<docker::JsonObject> answer = docker::JsonObject::parse(list);
  if (!answer) return std::nullopt;
  Records records;
  std::string_view volumes = answer->find("Volumes");
  if (volumes == "null" || volumes.empty()) return records;
  std::optional<std::vector<std::string_view>> elements = docker::jsonElements(volumes);
  if (!elements) return std::nullopt;
  for (std::string_view each : *elements) {
    std::optional<docker::JsonObject> volume = docker::JsonObject::parse(each);
    std::optional<std::string> name = volume ? plainString(volume->find("Name")) : std::nullopt;
    if (!name) return std::nullopt;
    if (name->empty() || name->size() > maxRecordName || docker::isInternalName(*name)) continue;
    if (records.size() == maxObjectRecords) break;
    // The options may contain a password, so the record only says that there is a device, and
    // whether its data is off the host's disks.
    std::optional<docker::JsonObject> options = docker::JsonObject::parse(volume->find("Options"));
    std::string record = leanRecord(*volume, {"CreatedAt", "Driver", "Scope", "Labels"},
                                    {"CreatedAt", "Driver", "Scope"});
    std::optional<docker::JsonObject> lean = docker::JsonObject::parse(record);
    if (options && !options->find("device").empty() && lean) {
      const bool isOffDisk = isOffDiskType(plainString(options->find("type")).value_or(""));
      lean->set("Options", isOffDisk ? R"({"device":"","offDisk":true})" : R"({"device":""})");
      if (lean->text().size() <= maxObjectRecord) record = lean->text();
    }
    records[*name] = std::move(record);
  }
  return records;
}

std::optional<VolumeFacts> volumeFacts(std::string_view record) {
  if (record.size() > maxObjectRecord) return std::nullopt;
  const rapidjson::Document json = base::parseJson(record);
  const rapidjson::Value* labels = base::member(json, "Labels");
  const std::string_view driver = base::text(json, "Driver");
  const auto given = record.find("io.drover.") == record.npos ? std::map<std::string, std::string>()
                                                              : base::textMap(json, "Labels");
  return VolumeFacts{
      .isShared = base::text(json, "Scope") == "global",
      .isExternal = (!driver.empty() && driver != "local") || base::member(json, "Options"),
      .isOffDisk = base::isTrue(base::child(json, "Options"), "offDisk"),
      .isPerNode = labels && base::text(*labels, perNodeVolumeLabel) == "true",
      .isLocked = labels::protectionOf(json) != docker::Protection::none,
      .hasStoragePolicy = !labels::storageLabelsOf({given.begin(), given.end()}).empty()};
}

VolumeFacts volumeFactsOn(const cluster::Records& records, const cluster::NodeId& node,
                          const std::string& name) {
  const cluster::Record* record = records.find(node, std::string(volumeKind.prefix) + name);
  return record ? volumeFacts(record->value).value_or(VolumeFacts()) : VolumeFacts();
}

std::string listedVolume(std::string_view name, std::string_view record) {
  std::optional<docker::JsonObject> volume = docker::JsonObject::parse(record);
  if (!volume) return "{}";
  volume->set("Name", docker::jsonString(name));
  volume->set("Mountpoint", "\"\"");
  if (volume->find("Labels").empty()) volume->set("Labels", "null");
  volume->set("Options", "null");
  volume->set("Status", "{\"Node\":\"down\"}");
  return volume->text();
}

}  // namespace catalog
