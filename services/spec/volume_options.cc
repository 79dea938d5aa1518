#include "services/spec/volume_options.h"

#include <map>
#include <utility>

#include "base/url.h"
#include "catalog/fan_out.h"
#include "services/spec/spec_json.h"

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

// By volume name. A mount without a driver configuration accepts any volume, and a template has
// another value in each task.
std::map<std::string, VolumeConfig> requestedVolumes(const ServiceSpec& spec) {
  std::map<std::string, VolumeConfig> volumes;
  const rapidjson::Value& container = part(part(spec.json, "TaskTemplate"), "ContainerSpec");
  each(container, "Mounts", [&](const rapidjson::Value& mount) {
    const rapidjson::Value& driver = part(part(mount, "VolumeOptions"), "DriverConfig");
    std::string name(base::text(mount, "Source"));
    bool isTemplate = textOf(mount).find("{{") != std::string::npos;
    if (base::text(mount, "Type") == "volume" && !name.empty() && !driver.ObjectEmpty() &&
        !isTemplate)
      volumes.emplace(std::move(name), volumeConfig(driver, "Name"));
  });
  return volumes;
}

}  // namespace

base::Task<std::vector<std::string>> volumeOptionWarnings(const ServiceSpec& spec,
                                                          catalog::Locator& locator,
                                                          catalog::NodeClient nodeClient) {
  std::vector<std::string> warnings;
  const std::map<std::string, VolumeConfig> volumes = requestedVolumes(spec);
  for (const auto& volume : volumes) {
    const std::string object = base::encodeQueryValue(volume.first);
    catalog::Locator::Holders holders = co_await locator.holders(catalog::Kind::volume, object);
    base::HttpCall call =
        base::httpGet("/volumes/" + object, catalog::lookupTimeout, catalog::maxAnswer);
    std::vector<catalog::NodeReply> replies =
        co_await catalog::askAll(nodeClient.engine(), std::move(holders.up), std::move(call));
    std::string nodes;
    for (const catalog::NodeReply& reply : replies) {
      if (reply.done && volumeConfig(base::parseJson(reply.body), "Driver") != volume.second)
        nodes.append(nodes.empty() ? "" : ", ").append(reply.node.name);
    }
    if (nodes.empty()) continue;
    warnings.push_back("volume " + volume.first + " already exists on " + nodes +
                       " with another driver or other options, and tasks there use it as it is; " +
                       "to apply the new options, give the volume a new name or remove it");
  }
  co_return warnings;
}

}  // namespace services
