#include "access/allowlist/blanking.h"

#include <algorithm>
#include <cstdint>

#include "access/allowlist/schema.h"
#include "base/api_error.h"
#include "base/json.h"
#include "docker/merge_json.h"

namespace allowlist {
namespace {

constexpr int maxBlankedDepth = 32;
constexpr std::string_view hostConfigKey = "io.drover.host-config";
constexpr std::string_view sidekicksKey = "io.drover.task.sidekicks";

// What a JSON value describes, which decides on its members.
enum class Part : uint8_t { hidden, object, state, config, host, spec, task, mount, driver };

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order of the table's columns
struct PublicMembers {
  Part of;
  std::string_view names;
  Part are = Part::hidden;  // if not set, they are public with all that they contain
};

constexpr PublicMembers publicMembers[] = {
    {Part::object,
     "Id ID Name Names Created CreatedAt UpdatedAt LastUsedAt Version Type Description Warnings "
     "Path Args Command Image ImageID Platform Driver GraphDriver Storage ExecIDs Ports Health "
     "NetworkSettings ResolvConfPath HostnamePath HostsPath LogPath MountLabel ProcessLabel "
     "AppArmorProfile Node Status Scope Mountpoint Parent ParentId Parents RepoTags RepoDigests "
     "Comment Author Architecture Variant Os OsVersion DockerVersion Container RootFS Metadata "
     "Descriptor Manifests ImageManifestDescriptor Identity NodeID ServiceID DesiredState Endpoint "
     "UpdateStatus JobStatus NetworksAttachments GenericResources AssignedGenericResources"},
    {Part::object,
     "Containers Images Volumes BuildCache ContainerUsage ImageUsage VolumeUsage BuildCacheUsage "
     "Items",
     Part::object},
    {Part::object, "State", Part::state},
    {Part::object, "Config ContainerConfig", Part::config},
    {Part::object, "HostConfig", Part::host},
    {Part::object, "Mounts", Part::mount},
    {Part::object, "Spec PreviousSpec", Part::spec},
    {Part::state, "Status Error StartedAt FinishedAt Start End"},
    {Part::state, "Health Log", Part::state},
    {Part::config,
     "Hostname Domainname User Cmd Entrypoint Shell OnBuild Image WorkingDir MacAddress "
     "StopSignal"},
    {Part::config, "HostConfig", Part::host},
    {Part::host,
     "Binds NetworkMode PortBindings RestartPolicy VolumeDriver VolumesFrom CapAdd CapDrop Cgroup "
     "CgroupnsMode CgroupParent Dns DnsOptions DnsSearch ExtraHosts GroupAdd IpcMode PidMode "
     "UTSMode "
     "UsernsMode Links SecurityOpt Tmpfs Sysctls Runtime Isolation CpusetCpus CpusetMems Devices "
     "DeviceCgroupRules Ulimits MaskedPaths ReadonlyPaths ContainerIDFile"},
    {Part::host, "LogConfig DeviceRequests", Part::driver},
    {Part::host, "Mounts", Part::mount},
    {Part::spec,
     "Name Mode UpdateConfig RollbackConfig EndpointSpec Resources RestartPolicy Placement Runtime "
     "Target Aliases"},
    {Part::spec, "TaskTemplate Networks", Part::spec},
    {Part::spec, "ContainerSpec", Part::task},
    {Part::spec, "LogDriver Templating", Part::driver},
    {Part::task,
     "Image Command Args Hostname Dir User Groups StopSignal Hosts DNSConfig Secrets Configs "
     "Isolation Sysctls CapabilityAdd CapabilityDrop Ulimits Privileges"},
    {Part::task, "Mounts", Part::mount},
    {Part::mount,
     "Type Name Source Destination Target Driver Mode Propagation Consistency Subpath BindOptions "
     "TmpfsOptions ImageOptions"},
    {Part::mount, "VolumeOptions", Part::mount},
    {Part::mount, "DriverConfig", Part::driver},
    {Part::driver, "Type Name Driver DeviceIDs Capabilities"},
};

void writeBlanked(base::JsonWriter& out, const rapidjson::Value& value, Part part, int depth);

void writeVariableNames(base::JsonWriter& out, const rapidjson::Value& variables) {
  out.list();
  for (const rapidjson::Value& each : base::elements(variables)) {
    const std::string_view entry = each.IsString() ? base::asText(each) : "";
    const size_t equals = entry.find('=');
    out.value(equals == entry.npos ? entry : entry.substr(0, equals + 1));
  }
  out.endList();
}

// Returns the value of a label that holds a HostConfig, or create requests by name.
std::string blankedRequest(std::string_view json, bool isHostConfig, int depth) {
  const rapidjson::Document request = base::parseJson(json);
  if (!request.IsObject()) return {};
  base::JsonWriter out;
  if (isHostConfig) {
    writeBlanked(out, request, Part::host, depth);
    return out.text();
  }
  out.object();
  for (const auto& each : request.GetObject())
    writeBlanked(out.key(base::asText(each.name)), each.value, Part::config, depth);
  return out.endObject().text();
}

void writeLabels(base::JsonWriter& out, const rapidjson::Value& labels, int depth) {
  out.object();
  for (const auto& each : labels.GetObject()) {
    const std::string_view key = base::asText(each.name);
    const bool isHostConfig = key == hostConfigKey;
    if (each.value.IsString() && (isHostConfig || key == sidekicksKey)) {
      out.member(key, blankedRequest(base::asText(each.value), isHostConfig, depth));
    } else {
      out.key(key).value(each.value);
    }
  }
  out.endObject();
}

void writeBlankedMember(base::JsonWriter& out, std::string_view name, const rapidjson::Value& value,
                        Part part, int depth) {
  if (part != Part::hidden && name == "Env" && value.IsArray())
    return writeVariableNames(out, value);
  if (part != Part::hidden && name == "Labels" && value.IsObject())
    return writeLabels(out, value, depth);
  for (const PublicMembers& each : publicMembers) {
    if (each.of != part || !isAmong(name, each.names)) continue;
    // In a list of containers, State is a word.
    if (each.are != Part::hidden && !value.IsString())
      return writeBlanked(out, value, each.are, depth);
    out.value(value);
    return;
  }
  writeBlanked(out, value, Part::hidden, depth);
}

void writeBlanked(base::JsonWriter& out, const rapidjson::Value& value, Part part, int depth) {
  if (depth > maxBlankedDepth) {
    out.value(rapidjson::Value());
  } else if (value.IsArray()) {
    out.list();
    for (const rapidjson::Value& each : base::elements(value))
      writeBlanked(out, each, part, depth + 1);
    out.endList();
  } else if (value.IsObject()) {
    out.object();
    for (const auto& each : value.GetObject()) {
      const std::string_view name = base::asText(each.name);
      writeBlankedMember(out.key(name), name, each.value, part, depth + 1);
    }
    out.endObject();
  } else if (value.IsString()) {
    out.value("");
  } else {
    out.value(value);
  }
}

}  // namespace

std::string blanked(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  if (!document.IsObject() && !document.IsArray())
    throw base::ApiError(502, "cannot remove secrets from the response, which is not valid JSON");
  base::JsonWriter out;
  writeBlanked(out, document, Part::object, 0);
  return out.text();
}

// Inside a string, the quotes around the key would be escaped, so only members match.
std::string withBlankedLabels(std::string json) {
  for (const std::string_view key : {hostConfigKey, sidekicksKey}) {
    const std::string start = std::string("\"").append(key).append("\":\"");
    std::string result;
    size_t copied = 0;
    for (size_t found = 0; (found = json.find(start, copied)) != json.npos;) {
      const size_t begin = found + start.size() - 1;
      size_t end = begin + 1;
      while (end < json.size() && json[end] != '"') end += json[end] == '\\' ? 2 : 1;
      end = std::min(end + 1, json.size());
      const rapidjson::Document value =
          base::parseJson(std::string_view(json).substr(begin, end - begin));
      const std::string request =
          value.IsString() ? blankedRequest(base::asText(value), key == hostConfigKey, 0) : "";
      result.append(json, copied, begin - copied).append(docker::jsonString(request));
      copied = end;
    }
    if (copied > 0) json = std::move(result.append(json, copied));
  }
  return json;
}

}  // namespace allowlist
