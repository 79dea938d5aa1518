#include "workloads/services/spec/volume_options.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/url.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/catalog/volume_record.h"
#include "docker/mount_source.h"
#include "labels/storage_labels.h"
#include "labels/storage_policy.h"
#include "workloads/services/spec/mount_options.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

struct VolumeConfig {
  std::string driver;
  std::map<std::string, std::string> options;
  bool operator==(const VolumeConfig&) const = default;
};

VolumeConfig volumeConfig(const rapidjson::Value& json, const char* driverMember) {
  std::string_view driver = base::text(json, driverMember);
  // The engine appends the tag to the name of a managed plugin.
  if (driver.ends_with(":latest")) driver = driver.substr(0, driver.rfind(':'));
  VolumeConfig config{std::string(driver.empty() ? "local" : driver), {}};
  for (const auto& each : part(json, "Options").GetObject()) {
    if (each.value.IsString())
      config.options.emplace(base::asText(each.name), base::asText(each.value));
  }
  return config;
}

labels::Labels policyLabelsOf(const rapidjson::Value& object) {
  const std::map<std::string, std::string> given = base::textMap(object, "Labels");
  labels::Labels policy = labels::storageLabelsOf({given.begin(), given.end()});
  policy.erase(labels::restoreFromLabel);
  return policy;
}

struct RequestedVolume {
  std::optional<VolumeConfig> config;  // without one, a mount accepts any volume
  labels::Labels policy;
};

// By volume name. A template has another value in each task.
std::map<std::string, RequestedVolume> requestedVolumes(const rapidjson::Value& container) {
  std::map<std::string, RequestedVolume> volumes;
  each(container, "Mounts", [&](const rapidjson::Value& mount) {
    const rapidjson::Value& options = part(mount, "VolumeOptions");
    RequestedVolume volume{std::nullopt, policyLabelsOf(options)};
    if (const rapidjson::Value& driver = part(options, "DriverConfig"); !driver.ObjectEmpty())
      volume.config = volumeConfig(driver, "Name");
    std::string name(base::text(mount, "Source"));
    bool isTemplate = textOf(mount).contains("{{");
    if (base::text(mount, "Type") == "volume" && !name.empty() && !isTemplate &&
        (volume.config || !volume.policy.empty()))
      volumes.emplace(std::move(name), std::move(volume));
  });
  return volumes;
}

// Names the devices to which storage/jobs/per_node_volumes does not apply the container's policy.
std::vector<std::string> unprotectedDevices(const rapidjson::Value& container) {
  const labels::Labels given = policyLabelsOf(container);
  if (given.size() == given.count(labels::volumesLabel)) return {};
  const bool moves = labels::decodeStorage(given).policy.moves;
  std::vector<std::string> warnings;
  each(container, "Mounts", [&](const rapidjson::Value& mount) {
    const rapidjson::Value& options = driverOptionsOf(mount);
    const labels::Labels own = policyLabelsOf(part(mount, "VolumeOptions"));
    if (base::isTrue(mount, "ReadOnly") || base::text(options, "device").empty() ||
        own.size() > own.count(labels::sharedVolumeLabel))
      return;
    if (moves || labels::decodeStorage(own).policy.isShared ||
        catalog::isOffDiskType(base::text(options, "type")))
      warnings.push_back("the storage labels of a task do not apply to the device of volume " +
                         std::string(base::text(mount, "Source")) +
                         "; to protect it, use \"docker drover volume update\"");
  });
  return warnings;
}

// A stack's relative bind mounts are volumes, which io.drover.snapshot.paths does not protect.
void addSelectionWarnings(const rapidjson::Value& container, std::vector<std::string>& warnings) {
  const std::map<std::string, std::string> given = base::textMap(container, "Labels");
  if (!given.contains(labels::snapshotPathsLabel)) return;
  labels::Policy policy;
  policy.labels = {given.begin(), given.end()};
  std::map<std::string, std::string> mounts;
  each(container, "Mounts", [&](const rapidjson::Value& mount) {
    const std::string source = docker::cleanSource(base::text(mount, "Source"));
    const bool isVolume = base::text(mount, "Type") == "volume";
    if (source.empty() || (!isVolume && !source.starts_with('/'))) return;
    mounts[docker::cleanSource(base::text(mount, "Target"))] = source;
    if (isVolume && !base::isTrue(mount, "ReadOnly")) policy.volumes.push_back(source);
  });
  labels::problemOfSelection(policy, mounts, warnings);  // A problem has rejected the spec already.
}

}  // namespace

base::Task<std::vector<std::string>> volumeOptionWarnings(const ServiceSpec& spec,
                                                          catalog::Locator& locator,
                                                          catalog::NodeClient nodeClient) {
  const rapidjson::Value& container = part(part(spec.json, "TaskTemplate"), "ContainerSpec");
  std::vector<std::string> warnings = unprotectedDevices(container);
  addSelectionWarnings(container, warnings);
  const std::map<std::string, RequestedVolume> volumes = requestedVolumes(container);
  for (const auto& volume : volumes) {
    const std::string object = base::encodeQueryValue(volume.first);
    catalog::Locator::Holders holders = co_await locator.holders(catalog::Kind::volume, object);
    base::HttpCall call =
        base::httpGet("/volumes/" + object, catalog::lookupTimeout, catalog::maxAnswer);
    std::vector<catalog::NodeReply> replies =
        co_await catalog::askAll(nodeClient.engine(), std::move(holders.up), std::move(call));
    std::string nodes;
    bool lacksPolicy = false;
    for (const catalog::NodeReply& reply : replies) {
      if (!reply.done) continue;
      const rapidjson::Document found = base::parseJson(reply.body);
      lacksPolicy |= !std::ranges::includes(policyLabelsOf(found), volume.second.policy);
      if (volume.second.config && volumeConfig(found, "Driver") != volume.second.config)
        nodes.append(nodes.empty() ? "" : ", ").append(reply.node.name);
    }
    if (lacksPolicy)
      warnings.push_back("volume " + volume.first +
                         " already exists, so its new storage labels have no effect; put them on "
                         "the service's containers, or use \"docker drover volume update\"");
    if (nodes.empty()) continue;
    warnings.push_back("volume " + volume.first + " already exists on " + nodes +
                       " with another driver or other options, and tasks there use it as it is; " +
                       "to apply the new options, give the volume a new name or remove it");
  }
  co_return warnings;
}

}  // namespace services
