#include "workloads/rollouts/updated_spec.h"

#include <algorithm>
#include <set>

#include "base/merge_patch.h"
#include "docker/mount_source.h"
#include "docker/requested_labels.h"
#include "labels/text.h"
#include "labels/update_labels.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/rollouts/edit_checks.h"
#include "workloads/rollouts/overlap_rules.h"

namespace rollouts {
namespace {

using apps::Json;
using apps::JsonEdit;

// Returns the labels that are known to come from the container's create request.
apps::Labels markedLabels(const JsonEdit& container) {
  const apps::Labels all = apps::textMembers(container["Config.Labels"]);
  if (!all.contains(docker::requestMarkLabel)) return {};
  const docker::LabelPairs requested =
      docker::requestedLabels(docker::LabelPairs(all.begin(), all.end()));
  return {requested.begin(), requested.end()};
}

void dropImageDefaults(const JsonEdit& given, const Json& image, const apps::Labels& requested,
                       JsonEdit& spec) {
  const auto isInherited = [&](const char* name) {
    return apps::jsonText(given[name]) == apps::jsonText(base::child(image, name));
  };
  for (const char* name : {"Entrypoint", "WorkingDir", "User", "StopSignal"}) {
    if (isInherited(name)) spec.erase(name);
  }
  // The engine shows no entrypoint for `--entrypoint ""`.
  if (given["Entrypoint"].IsNull() && !base::texts(image, "Entrypoint").empty())
    spec.setTexts("Entrypoint", {""});
  // The engine merges the two checks member by member.
  spec.erase("Healthcheck");
  for (const auto& [name, value] : apps::membersOf(given["Healthcheck"])) {
    if (apps::jsonText(*value) !=
        apps::jsonText(base::child(base::child(image, "Healthcheck"), name.c_str())))
      spec.setMember("Healthcheck", name, *value);
  }
  // A container with its own entrypoint inherits no command.
  if (isInherited("Cmd") && isInherited("Entrypoint")) spec.erase("Cmd");

  std::vector<std::string> variables = base::texts(given.json(), "Env");
  for (const std::string& each : base::texts(image, "Env")) std::erase(variables, each);
  spec.setTexts("Env", variables);

  apps::Labels own = apps::textMembers(given["Labels"]);
  for (const auto& [name, value] : base::textMap(image, "Labels")) {
    if (!name.starts_with("com.docker.compose.") && !name.starts_with("io.drover.") &&
        !requested.contains(name) && own.contains(name) && own.at(name) == value)
      own.erase(name);
  }
  spec.setLabels("Labels", own).erase("ExposedPorts");
  for (const auto& [port, value] : apps::membersOf(given["ExposedPorts"])) {
    if (!base::member(base::child(image, "ExposedPorts"), port.c_str()) ||
        base::member(given["HostConfig.PortBindings"], port.c_str()))
      spec.setMember("ExposedPorts", port, *value);
  }
}

bool isAnonymous(const Json& mount) {
  return base::text(mount, "Type") == "volume" && base::text(mount, "Source").empty();
}

// Returns the target as an inspection shows it.
std::string mountTarget(std::string_view target) {
  return std::string(target.ends_with('/') ? target.substr(0, target.size() - 1) : target);
}

// Returns the targets of the volumes and directories that a request names.
std::set<std::string> namedTargets(const JsonEdit& request) {
  std::set<std::string> targets;
  for (const std::string& each : base::texts(request["HostConfig"], "Binds")) {
    const std::vector<labels::Part> parts = labels::parts(each, ':');
    if (parts.size() > 1) targets.insert(mountTarget(parts[1].text));
  }
  for (const Json& mount : base::elements(request["HostConfig.Mounts"])) {
    if (!isAnonymous(mount)) targets.insert(mountTarget(base::text(mount, "Target")));
  }
  return targets;
}

// Mounts the container's volumes at the targets that neither request names. Returns one of those
// targets, or an empty string.
std::string keepAnonymousVolumes(const JsonEdit& original, const JsonEdit& given,
                                 const JsonEdit& container, JsonEdit& spec) {
  const std::set<std::string> covered = namedTargets(given), removed = namedTargets(original);
  std::set<std::string> kept;
  spec.erase("HostConfig.Mounts");
  for (const Json& mount : base::elements(given["HostConfig.Mounts"])) {
    if (!isAnonymous(mount)) spec.append("HostConfig.Mounts", mount);
  }
  for (const Json& mount : base::elements(container["Mounts"])) {
    const std::string target(base::text(mount, "Destination"));
    // An earlier edit has named the anonymous volumes too.
    const bool isRemoved =
        removed.contains(target) && !docker::isAnonymousVolume(base::text(mount, "Name"));
    if (base::text(mount, "Type") != "volume" || covered.contains(target) || isRemoved) continue;
    JsonEdit named;
    named.setText("Type", "volume").setText("Source", base::text(mount, "Name"));
    spec.append("HostConfig.Mounts",
                named.setText("Target", target).setFlag("ReadOnly", !base::isTrue(mount, "RW")));
    kept.insert(target);
  }
  // An edit can add an anonymous volume.
  for (const Json& mount : base::elements(given["HostConfig.Mounts"])) {
    if (isAnonymous(mount) && !kept.contains(mountTarget(base::text(mount, "Target"))))
      spec.append("HostConfig.Mounts", mount);
  }
  return kept.empty() ? "" : *kept.rbegin();
}

void leaveReplacedNetwork(const Json& changes, JsonEdit& spec) {
  const std::string before = apps::plainText(spec["HostConfig.NetworkMode"]),
                    after = apps::plainText(apps::at(changes, "HostConfig.NetworkMode"));
  if (after.empty() || after == before) return;
  if (before == "host") spec.erase("Hostname");
  if (base::member(changes, "NetworkingConfig")) return;
  JsonEdit others;
  for (const auto& [name, value] : apps::membersOf(spec["NetworkingConfig.EndpointsConfig"])) {
    if (name != (before == "default" ? "bridge" : before)) others.setMember("", name, *value);
  }
  spec.set("NetworkingConfig.EndpointsConfig", others);
}

void changeVariables(const api::MapChanges& changes, JsonEdit& spec) {
  std::vector<std::string> variables = base::texts(spec.json(), "Env");
  for (const auto& change : changes) {
    const std::string& name = change.first;
    std::erase_if(variables, [&name](const std::string& each) {
      return each.substr(0, each.find('=')) == name;
    });
    if (change.second) variables.push_back(std::string(name).append("=").append(*change.second));
  }
  spec.setTexts("Env", variables);
}

}  // namespace

base::Result<std::string> updatedSpec(std::string_view text, std::string_view container,
                                      std::string_view oldImage, const std::string& newImageId) {
  const JsonEdit given(text), image(oldImage), inspected(container);
  JsonEdit spec(text);
  dropImageDefaults(given, image["Config"], markedLabels(inspected), spec);
  const std::string anonymous = keepAnonymousVolumes(given, given, inspected, spec);
  const apps::Labels all = apps::textMembers(given["Labels"]);
  const labels::Labels own(all.begin(), all.end());
  if (!anonymous.empty() && labels::startsFirst(own) && !labels::sharesData(own))
    return base::Status::failed(whySharesData("the volume at " + anonymous));
  // Compose recreates a container whose label names another image than its tag does.
  return spec.setMember("Labels", "com.docker.compose.image", apps::textValue(newImageId)).text();
}

std::string editedSpec(std::string_view text, std::string_view container, std::string_view oldImage,
                       const rapidjson::Value& changes, const api::MapChanges& variables) {
  const JsonEdit original(text), image(oldImage), inspected(container);
  JsonEdit own(text);
  dropImageDefaults(original, image["Config"], markedLabels(inspected), own);
  leaveReplacedNetwork(changes, own);
  // The engine has derived the swap limit from the old memory limit.
  const Json& host = original["HostConfig"];
  if (base::member(base::child(changes, "HostConfig"), "Memory") &&
      base::number(host, "MemorySwap") == 2 * base::number(host, "Memory"))
    own.erase("HostConfig.MemorySwap");
  rapidjson::Document patched = base::parseJson(own.text());
  base::mergePatch(patched, changes, patched.GetAllocator());
  const JsonEdit given(apps::jsonText(patched));
  JsonEdit spec(given.text());
  changeVariables(variables, spec);
  keepAnonymousVolumes(original, given, inspected, spec);
  // The engine publishes only the ports that are exposed.
  for (const auto& [port, bindings] : apps::membersOf(given["HostConfig.PortBindings"]))
    spec.setMember("ExposedPorts", port, JsonEdit().json());
  return spec.text();
}

}  // namespace rollouts
