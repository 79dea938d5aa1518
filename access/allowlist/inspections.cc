#include "access/allowlist/inspections.h"

#include <algorithm>

#include "access/allowlist/fields.h"
#include "docker/internal_objects.h"
#include "docker/kept_names.h"

namespace allowlist {
namespace {

constexpr const char* linkEnvLabel = "io.drover.link.env";

void judgeName(Check& check, const rapidjson::Value& object) {
  const Check::Within within(check, "Name");
  if (!object.IsObject()) check.invalid("the inspection is not a JSON object");
  if (docker::isInternalName(base::text(object, "Name"))) check.refuse("use drover's own objects");
}

void judgeLabelsOf(Check& check, const rapidjson::Value& object) {
  const Check::Within within(check, "Labels");
  static const Shape shape = labelsShape();
  check.read(base::JsonWriter().value(base::child(object, "Labels")).text(), shape);
}

void judgeConfig(Check& check, const rapidjson::Value& config, const rapidjson::Value& host) {
  judgeLabelsOf(check, config);
  const Check::Within within(check, "HostConfig");
  check.read(base::JsonWriter().value(host).text(), hostConfigShape());
}

void judgeAttachments(Check& check, const rapidjson::Value& networks) {
  if (!networks.IsObject()) return;
  const Check::Within within(check, "Networks");
  for (const auto& each : networks.GetObject()) checkNetworkName(check, base::asText(each.name));
}

// On a network other than the default bridge, only this label makes a link copy variables.
void judgeEndpointLinks(Check& check, const rapidjson::Value& config,
                        const rapidjson::Value& networks) {
  if (base::text(base::child(config, "Labels"), linkEnvLabel).empty() || !networks.IsObject())
    return;
  const Check::Within within(check, "Links");
  for (const auto& endpoint : networks.GetObject()) {
    base::JsonWriter json;
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the writer frees its buffer
    for (const docker::Link& each : docker::linksOf(json.value(endpoint.value).text()))
      referToLinked(check, each.container);
  }
}

// These include the mounts from --volumes-from, whose container may be gone.
void judgeMountPoints(Check& check, const rapidjson::Value& container) {
  const Check::Within field(check, "Mounts");
  size_t index = 0;
  for (const rapidjson::Value& mount : base::elements(container, "Mounts")) {
    const Check::Within element(check, index++);
    const std::string_view type = base::text(mount, "Type");
    if (type == "volume") checkVolumeName(check, base::text(mount, "Name"));
    if (type == "bind")
      checkHostPath(check, base::text(mount, "Source"), !base::isTrue(mount, "RW"));
    if (!isAmong(type, "volume bind tmpfs")) check.refuse("use this type of mount");
  }
}

// Checks the members of an inspection under the names that they have in a create request.
Verdict judgeMembers(std::string_view inspection, const Rules& rules, const Shape& shape,
                     void (*write)(const rapidjson::Value& object, base::JsonWriter& request)) {
  const EngineDefaults engine;
  const rapidjson::Document object = base::parseJson(inspection);
  Check check(rules, &engine);
  judgeName(check, object);
  base::JsonWriter request;
  request.object().member("Driver", base::child(object, "Driver"));
  request.member("Labels", base::child(object, "Labels"));
  write(object, request);
  check.read(request.endObject().text(), shape);
  return check.finish();
}

}  // namespace

Verdict judgeContainer(std::string_view inspection, const Rules& rules,
                       const EngineDefaults& engine) {
  const rapidjson::Document container = base::parseJson(inspection);
  Check check(rules, &engine);
  judgeName(check, container);
  if (!base::child(container, "HostConfig").IsObject()) check.invalid("has no HostConfig");
  judgeConfig(check, base::child(container, "Config"), base::child(container, "HostConfig"));
  judgeMountPoints(check, container);
  const rapidjson::Value& networks =
      base::child(base::child(container, "NetworkSettings"), "Networks");
  judgeAttachments(check, networks);
  judgeEndpointLinks(check, base::child(container, "Config"), networks);
  return check.finish();
}

Verdict judgeCreateRequest(std::string_view body, const Rules& rules,
                           const EngineDefaults& engine) {
  using namespace shape;
  // The endpoints carry droverd's marks, so only their networks are judged.
  static const Shape stored = object(
      joined(configFields(),
             {{"HostConfig", hostConfigShape()},
              {"NetworkingConfig", object({{"EndpointsConfig", dropped(judgeAttachments)}})}}));
  Check check(rules, &engine);
  check.read(body, stored);
  if (body.contains(linkEnvLabel)) {
    const rapidjson::Document json = base::parseJson(body);
    judgeEndpointLinks(check, json,
                       base::child(base::child(json, "NetworkingConfig"), "EndpointsConfig"));
  }
  return check.finish();
}

// The subnets are not judged, because an inspection does not show whether the engine chose them.
Verdict judgeNetwork(std::string_view inspection, const Rules& rules) {
  static const Shape network = networkShape();
  const rapidjson::Document json = base::parseJson(inspection);
  const std::string_view name = base::text(json, "Name"), driver = base::text(json, "Driver");
  if ((name == "bridge" && driver == "bridge") || (name == "none" && driver == "null")) return {};
  return judgeMembers(
      inspection, rules, network, [](const rapidjson::Value& object, base::JsonWriter& request) {
        for (const char* each : {"Ingress", "ConfigOnly", "ConfigFrom"})
          request.member(each, base::child(object, each));
        std::map<std::string, std::string> options = base::textMap(object, "Options");
        options.erase("com.docker.network.driver.overlay.vxlanid_list");
        // From the engine's default-network-opts. A member can name the address with each port.
        options.erase("com.docker.network.bridge.host_binding_ipv4");
        request.members("Options", options).object("IPAM");
        request.member("Driver", base::child(base::child(object, "IPAM"), "Driver")).endObject();
      });
}

Verdict judgeVolume(std::string_view inspection, const Rules& rules) {
  static const Shape volume = volumeShape();
  return judgeMembers(inspection, rules, volume,
                      [](const rapidjson::Value& object, base::JsonWriter& request) {
                        request.member("DriverOpts", base::child(object, "Options"));
                      });
}

Verdict judgeLabels(const std::map<std::string, std::string>& labels, const Rules& rules) {
  const EngineDefaults engine;
  Check check(rules, &engine);
  const Check::Within within(check, "Labels");
  checkLabelMap(check, labels);
  return check.finish();
}

std::vector<std::string> groupsOf(const std::map<std::string, std::string>& labels) {
  std::vector<std::string> groups;
  for (const auto& [key, value] : labels) {
    std::string group;
    if (isAmong(key,
                "com.docker.compose.project com.docker.stack.namespace io.rancher.stack.name "
                "io.rancher.project.name io.drover.global.label.com.docker.compose.project"))
      group = value;
    if (isAmong(key, "io.rancher.stack_service.name io.rancher.project_service.name"))
      group = value.substr(0, value.find('/'));
    if (!group.empty() && std::ranges::find(groups, group) == groups.end())
      groups.push_back(std::move(group));
  }
  return groups;
}

bool isTaskFile(std::string_view path) {
  constexpr std::string_view directory = "/run/drover/tasks/";
  if (!path.starts_with(directory)) return false;
  path.remove_prefix(directory.size());
  const size_t slash = path.find('/');
  return slash != path.npos && isObjectName(path.substr(0, slash)) &&
         isObjectName(path.substr(slash + 1));
}

}  // namespace allowlist
