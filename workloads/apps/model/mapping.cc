#include "workloads/apps/model/mapping.h"

#include <algorithm>

#include "base/api_error.h"
#include "overlay/model/network_request.h"
#include "workloads/apps/model/mapping_parts.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

constexpr size_t maxStackServices = 200;

void mapIpam(Section& network, JsonEdit& request) {
  if (const std::string driver = network.text("ipam.driver"); !driver.empty())
    request.setText("IPAM.Driver", driver);
  for (const Json& each : base::elements(network.take("ipam.config"))) {
    constexpr KeyMapping keys[] = {{"subnet", "Subnet", KeyMapping::Form::text},
                                   {"ip_range", "IPRange", KeyMapping::Form::text},
                                   {"gateway", "Gateway", KeyMapping::Form::text}};
    Section pool = network.child(each, "ipam.config");
    JsonEdit config;
    pool.copy(keys, config);
    pool.finish();
    request.append("IPAM.Config", config);
  }
}

void mapNetwork(Mapping& mapping, const std::string& key) {
  Section network(mapping.declared("networks", key), "network " + key);
  if (network.take("external").IsTrue()) return;
  network.take("name");
  const std::string name = mapping.nameOf("networks", key), driver = network.text("driver");
  if (!driver.empty() && driver != "overlay" && driver != "bridge")
    network.refuse("a stack cannot create a network with the driver " + driver +
                   "; use \"docker compose up\"");
  JsonEdit request;
  request.setText("Name", name).setText("Driver", "overlay");
  request.setLabels("Labels", mapping.labelsOf(network.take("labels")));
  network.copy(networkKeys(), request);
  mapIpam(network, request);
  network.finish();
  const std::optional<overlay::Network> asked = overlay::askedNetwork(request.text());
  if (!asked) network.refuse("an overlay network cannot have this name, label or IPAM setting");
  if (const std::string why = overlay::whyNotSpanning(*asked); !why.empty())
    network.refuse("it cannot be an overlay network, because " + why);
  mapping.result.specs.networks[name] = request.text();
}

std::string contentOfData(const Mapping& mapping, Section& data) {
  if (const std::string file = data.text("file"); !file.empty()) {
    const std::optional<std::string> path = mapping.pathOf(file);
    if (!path || !mapping.project.files.contains(*path))
      data.refuse("the file " + file +
                  " was not sent with the stack; it must exist, and have a relative path");
    return mapping.project.files.at(*path);
  }
  std::string variable = data.text("environment"), content = data.text("content");
  if (variable.empty() || !content.empty()) return content;
  // The loader has Compose look up the variables of .env too.
  std::string found = plainText(base::child(at(mapping.model, "x-values"), variable.c_str()));
  if (found.empty()) data.refuse("the variable " + variable + " is not set");
  return found;
}

void mapData(Mapping& mapping, const DataNames& names, const std::string& key) {
  Section data(mapping.declared(names.composeKey, key), names.word + (" " + key));
  if (data.take("external").IsTrue()) return;
  data.take("name");
  const std::string name = mapping.nameOf(names.composeKey, key);
  JsonEdit spec;
  spec.setText("Name", name).setLabels("Labels", mapping.labelsOf(data.take("labels")));
  if (const std::string driver = data.text("template_driver"); !driver.empty())
    spec.setText("Templating.Name", driver);
  std::string content = contentOfData(mapping, data);
  data.finish();
  if (content.empty()) data.refuse("it is empty");
  mapping.result.specs.data(names.kind)[name] = {spec.text(), std::move(content)};
}

// Tasks that mount one volume run on its node, unless their service has several tasks.
void warnOfSharedVolumes(MappedProject& mapped) {
  std::map<std::string, std::vector<std::string>> users;
  std::set<std::string> onEachNode;
  for (const auto& [name, text] : mapped.specs.services) {
    const JsonEdit spec(text);
    const bool hasSeveral =
        spec["Mode.Global"].IsObject() || base::number(spec["Mode.Replicated"], "Replicas") > 1;
    for (const Json& mount : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      const std::string volume(base::text(mount, "Source"));
      if (base::text(mount, "Type") != "volume" || volume.empty() || volume.contains("{{") ||
          !at(mount, "VolumeOptions.DriverConfig").IsNull())
        continue;
      if (users[volume].empty() || users[volume].back() != name) users[volume].push_back(name);
      const bool isShared =
          volume.contains("_dir-") && spec["Mode.Replicated"].IsObject() &&
          base::member(spec["TaskTemplate.ContainerSpec.Labels"], services::volumeTreesLabel);
      if (hasSeveral && !isShared) onEachNode.insert(volume);
    }
  }
  for (const std::string& each : onEachNode) {
    if (users[each].size() > 1 || each.contains("_dir-"))
      mapped.warnings.push_back("volume " + each +
                                " is used by a service with several tasks; each node has its own "
                                "copy, unless the volume is on a network file system");
  }
}

}  // namespace

const Json& Mapping::declared(const char* kind, const std::string& key) const {
  return base::child(base::child(model, kind), key.c_str());
}

std::string Mapping::nameOf(const char* kind, const std::string& key) const {
  const Json& entry = declared(kind, key);
  const std::string name(base::text(entry, "name"));
  if (base::isTrue(entry, "external")) return name.empty() ? key : name;
  return name.empty() || name == docker::composeProjectName(stack) + "_" + key ? stack + "_" + key
                                                                               : name;
}

Labels Mapping::labelsOf(const Json& labels) const {
  Labels all = textMembers(labels);
  all[stackLabel] = stack;
  return all;
}

std::optional<std::string> Mapping::pathOf(std::string_view relative) const {
  return docker::resolvePath(docker::directoryOf(project.composeFiles.front()), relative);
}

// Compose doubles every dollar sign, so that its output can be loaded again.
JsonEdit modelOf(std::string_view json) {
  return JsonEdit(replaced(std::string(json), "$$", "$"));
}

MappedProject mapProject(const std::string& stack, const Json& model,
                         const docker::ComposeProject& project, const MountedPaths& paths) {
  Mapping mapping{stack, model, project, paths, {}};
  for (const std::string& each : project.composeFiles) {
    auto documents = base::parseYamlDocuments(project.files.at(each));
    if (documents.ok() && !documents.value().empty())
      mapping.written.push_back(std::move(documents.value().front()));
  }
  Section top(model, "the Compose file");
  for (const char* key : {"name", "version", "volumes"}) top.take(key);
  const auto all = membersOf(top.take("services"));
  if (all.empty()) top.refuse("it has no services, or none in an enabled profile");
  if (all.size() > maxStackServices) top.refuse("it has more than 200 services");
  for (const auto& each : membersOf(top.take("networks"))) mapNetwork(mapping, each.first);
  for (const DataNames& names : dataKinds) {
    for (const auto& each : membersOf(top.take(names.composeKey)))
      mapData(mapping, names, each.first);
  }
  top.finish();
  for (const auto& each : all)
    mapping.result.specs.services[stack + "_" + each.first] = mapService(mapping, each.first);
  warnOfSharedVolumes(mapping.result);
  return std::move(mapping.result);
}

}  // namespace apps
