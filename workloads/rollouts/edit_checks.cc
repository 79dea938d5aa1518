#include "workloads/rollouts/edit_checks.h"

#include <algorithm>
#include <array>
#include <span>

#include "docker/create_request.h"
#include "docker/mount_source.h"
#include "workloads/apps/model/json_edit.h"

namespace rollouts {
namespace {

// An inspection has every member of a create request, but it omits these if they are empty.
constexpr auto optionalOfConfig = std::to_array<std::string_view>(
    {"ArgsEscaped", "ExposedPorts", "Healthcheck", "HostConfig", "MacAddress", "NetworkDisabled",
     "NetworkingConfig", "OnBuild", "Shell", "StopSignal", "StopTimeout"});
constexpr auto optionalOfHostConfig = std::to_array<std::string_view>(
    {"Annotations", "Init", "Mounts", "Runtime", "StorageOpt", "Sysctls", "Tmpfs"});

std::string unknownMemberOf(const apps::Json& changes, const apps::Json& inspected,
                            std::span<const std::string_view> optional) {
  for (const auto& [name, value] : apps::membersOf(changes)) {
    if (!base::member(inspected, name.c_str()) && !std::ranges::contains(optional, name))
      return name;
  }
  return {};
}

// The same for the objects within a request, whose members the inspection can omit altogether.
std::string unknownInnerMember(const apps::Json& changes) {
  static const std::map<std::string, std::vector<std::string_view>> known{
      {"Healthcheck", {"Test", "Interval", "Timeout", "Retries", "StartPeriod", "StartInterval"}},
      {"HostConfig.LogConfig", {"Type", "Config"}},
      {"HostConfig.Mounts",
       {"Type", "Source", "Target", "ReadOnly", "Consistency", "BindOptions", "VolumeOptions",
        "ImageOptions", "TmpfsOptions", "ClusterOptions"}},
      {"HostConfig.RestartPolicy", {"Name", "MaximumRetryCount"}},
      {"NetworkingConfig", {"EndpointsConfig"}}};
  const apps::Json none;
  for (const auto& [path, members] : known) {
    const apps::Json& given = apps::at(changes, path);
    std::string name = unknownMemberOf(given, none, members);
    for (const apps::Json& each : base::elements(given)) {
      if (name.empty()) name = unknownMemberOf(each, none, members);
    }
    if (!name.empty()) return (path + ".").append(name);
  }
  return {};
}

// Returns an empty string for a mount that is neither a volume nor a directory.
std::string mountedSource(const apps::Json& mount) {
  return std::string(base::text(mount, base::text(mount, "Type") == "bind" ? "Source" : "Name"));
}

std::string whyLabelStays(const std::string& name, const apps::Json& container,
                          const apps::Json& image) {
  if (!base::member(apps::at(container, "Config.Labels"), name.c_str()))
    return "the container has no label " + name;
  if (base::member(apps::at(image, "Config.Labels"), name.c_str()))
    return "the label " + name + " belongs to the image; you can only give it another value";
  return {};
}

}  // namespace

std::string whyIneffective(const rapidjson::Value& changes, const api::MapChanges& variables,
                           std::string_view spec, const rapidjson::Value& container,
                           const rapidjson::Value& image) {
  const apps::Json& config = base::child(container, "Config");
  if (const std::string name = unknownMemberOf(changes, config, optionalOfConfig); !name.empty())
    return "a create request has no member " + name;
  if (const std::string name =
          unknownMemberOf(base::child(changes, "HostConfig"), base::child(container, "HostConfig"),
                          optionalOfHostConfig);
      !name.empty())
    return "a create request has no member HostConfig." + name;
  if (const std::string name = unknownInnerMember(changes); !name.empty())
    return "a create request has no member " + name;
  const apps::JsonEdit present(spec);
  for (const auto& [port, value] : apps::membersOf(apps::at(changes, "HostConfig.PortBindings"))) {
    if (!port.contains('/')) return "write the port " + port + " with /tcp or /udp";
    if (value->IsNull() && !base::member(present["HostConfig.PortBindings"], port.c_str()))
      return "the container does not publish port " + port;
  }
  for (const auto& [name, value] : apps::membersOf(base::child(changes, "Labels"))) {
    std::string why = value->IsNull() ? whyLabelStays(name, container, image) : "";
    if (!why.empty()) return why;
  }
  for (const auto& change : variables) {
    const std::string& name = change.first;
    if (name.empty() || name.contains('='))
      return "the name of a variable cannot be empty or contain =";
    const auto hasName = [&name](const std::string& each) { return each.starts_with(name + "="); };
    if (!change.second && std::ranges::none_of(base::texts(config, "Env"), hasName))
      return "the container has no variable " + name;
  }
  return {};
}

std::string inheritedVariableWarning(const api::MapChanges& variables,
                                     const rapidjson::Value& image) {
  std::string names;
  for (const std::string& each : base::texts(base::child(image, "Config"), "Env")) {
    const auto change = variables.find(each.substr(0, each.find('=')));
    if (change != variables.end() && !change->second)
      names.append(names.empty() ? "" : ", ").append(change->first);
  }
  return names.empty() ? names
                       : "the container keeps the image's value of " + names +
                             "; to override one, set it to an empty value";
}

std::string whyStartsEmpty(const rapidjson::Value& container, std::string_view spec) {
  const std::map<std::string, std::string> mounted =
      docker::CreateRequest(std::string(spec)).mountTargets();
  for (const apps::Json& mount : base::elements(container, "Mounts")) {
    const std::string target(base::text(mount, "Destination")), source = mountedSource(mount);
    const auto isTarget = [&](const auto& each) {
      return docker::cleanSource(each.first) == target;
    };
    if (!source.empty() && !mounted.contains(target) &&
        std::ranges::any_of(apps::membersOf(apps::at(container, "Config.Volumes")), isTarget))
      return ("the container would get an empty volume at " + target)
          .append(" instead of ")
          .append(source)
          .append("; keep that mount, or replace it. A list in a patch replaces the whole list");
  }
  return {};
}

std::vector<std::string> detachedMountWarnings(const rapidjson::Value& container,
                                               std::string_view spec) {
  const std::map<std::string, std::string> mounted =
      docker::CreateRequest(std::string(spec)).mountTargets();
  std::vector<std::string> warnings;
  for (const apps::Json& mount : base::elements(container, "Mounts")) {
    const std::string target(base::text(mount, "Destination")), source = mountedSource(mount);
    // The engine shows a directory with its links resolved.
    const bool stays = source.starts_with('/') ? mounted.contains(target) : spec.contains(source);
    if (source.empty() || stays) continue;
    std::string& warning = warnings.emplace_back(source);
    warning.append(" is no longer mounted at ").append(target).append(", and keeps its data");
    if (docker::isAnonymousVolume(source)) warning += " until \"docker volume prune\" deletes it";
  }
  return warnings;
}

}  // namespace rollouts
