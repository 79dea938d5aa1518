#include "workloads/apps/model/export.h"

#include <set>

#include "base/yaml_writer.h"
#include "workloads/apps/model/mapping_parts.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

void exportKeys(std::span<const KeyMapping> keys, const Json& from, JsonEdit& to) {
  using Form = KeyMapping::Form;
  std::set<std::string_view> done;
  for (const auto& [key, member, form] : keys) {
    const Json& value = at(from, member);
    if (!done.insert(member).second || value.IsNull()) continue;
    const int64_t number = value.IsInt64() ? value.GetInt64() : 0;
    const bool keepsZero = form == Form::count || form == Form::delay || form == Form::boolean;
    const std::string text = plainText(value);
    if (!keepsZero && (text.empty() || text == "0" || text == "[]" || value.IsFalse())) continue;
    if (form == Form::duration || form == Form::delay) {
      const int64_t milliseconds = number / 1'000'000;
      to.setText(key, milliseconds % 1000 ? std::to_string(milliseconds) + "ms"
                                          : std::to_string(milliseconds / 1000) + "s");
    } else if (form == Form::cpus) {
      to.setText(key, jsonText(Json(static_cast<double>(number) / 1e9)));
    } else if (key.ends_with("memory")) {
      constexpr int64_t mebibyte = 1 << 20;
      to.setText(key, number % mebibyte ? text : std::to_string(number / mebibyte) + "M");
    } else if (text != "default" || key != "isolation") {
      to.set(key, value);
    }
  }
}

class StackExporter {
 public:
  StackExporter(const std::string& stack, const StackSpecs& live) : stack_(stack), live_(live) {}

  std::string yaml() {
    file_.set("services", JsonEdit());
    for (const auto& [name, spec] : live_.services)
      exportService(keyOf(name), JsonEdit(startedSpec(spec)));
    // Compose does not interpolate keys, but those with a dollar sign are too rare to matter.
    return replaced(base::toYaml(file_.json()), "$", "$$");
  }

 private:
  std::string keyOf(const std::string& name) const {
    return name.starts_with(stack_ + "_") ? name.substr(stack_.size() + 1) : name;
  }

  // Adds an entry to the top of the file, and returns its key.
  std::string declare(const char* kind, const std::string& name, JsonEdit entry, bool isExternal) {
    // A volume's name may be a template, which is not a valid key.
    std::string key = keyOf(name);
    std::erase_if(key, [](char each) { return std::string_view("{} \"").contains(each); });
    if (isExternal) entry = JsonEdit(R"({"external":true})");
    if (isExternal || name != stack_ + "_" + key) entry.setText("name", name);
    if (name != stack_ + "_default" || !entry.json().ObjectEmpty())
      file_.setMember(kind, key, entry.json());
    return key;
  }

  static void exportLabels(const char* key, const Json& json, JsonEdit& to) {
    Labels labels = textMembers(json);
    labels.erase(stackLabel);
    labels.erase(stackImageLabel);
    labels.erase(dataFilesLabel);  // its files are exported as volumes
    labels.erase(services::volumeTreesLabel);
    if (!labels.empty()) to.setLabels(key, labels);
  }

  void exportService(const std::string& key, const JsonEdit& spec) {
    const Json& container = spec["TaskTemplate.ContainerSpec"];
    JsonEdit service;
    exportKeys(specKeys(), spec.json(), service);
    const std::string image = plainText(service["image"]);
    const std::string written(base::text(spec["Labels"], stackImageLabel));
    const std::string tagged = image.substr(0, image.find('@'));
    service.setText("image", written == image || written + ":latest" == tagged ? written : tagged);
    if (plainText(service["deploy.endpoint_mode"]) == "vip") service.erase("deploy.endpoint_mode");
    if (!base::elements(container, "Env").empty()) service.set("environment", at(container, "Env"));
    exportLabels("labels", at(container, "Labels"), service);
    exportLabels("deploy.labels", spec["Labels"], service);
    exportMode(spec, service);
    for (const std::string& each : base::texts(container, "Hosts"))
      service.append("extra_hosts", textValue(each.substr(each.find(' ') + 1) + ":" +
                                              each.substr(0, each.find(' '))));
    for (const Json& each : base::elements(container, "Ulimits"))
      service.setMember(
          "ulimits", base::text(each, "Name"),
          JsonEdit().set("soft", at(each, "Soft")).set("hard", at(each, "Hard")).json());
    for (const Json& each : base::elements(spec["TaskTemplate.Placement.Preferences"]))
      service.append("deploy.placement.preferences",
                     JsonEdit().set("spread", at(each, "Spread.SpreadDescriptor")));
    for (const Json& each : base::elements(spec["EndpointSpec.Ports"])) exportPort(each, service);
    for (const Json& each : base::elements(container, "Mounts")) exportMount(each, service);
    for (const Json& each : base::elements(spec["TaskTemplate.Networks"]))
      exportNetwork(each, key, service);
    if (jsonText(service["networks"]) == R"({"default":{}})") service.erase("networks");
    for (const DataNames& names : dataKinds) {
      for (const Json& each : base::elements(spec[names.list])) exportData(names, each, service);
    }
    if (membersOf(service["deploy"]).empty()) service.erase("deploy");
    file_.setMember("services", key, service.json());
  }

  static void exportMode(const JsonEdit& spec, JsonEdit& service) {
    if (spec["Mode.Global"].IsObject()) service.setText("deploy.mode", "global");
    if (spec["Mode.GlobalJob"].IsObject()) service.setText("deploy.mode", "global-job");
    if (spec["Mode.ReplicatedJob"].IsObject()) service.setText("deploy.mode", "replicated-job");
    for (const char* path : {"Mode.Replicated.Replicas", "Mode.ReplicatedJob.TotalCompletions"}) {
      if (spec[path].IsUint64() && spec[path].GetUint64() != 1)
        service.set("deploy.replicas", spec[path]);
    }
  }

  static void exportPort(const Json& port, JsonEdit& service) {
    constexpr KeyMapping keys[] = {{"target", "TargetPort", KeyMapping::Form::number},
                                   {"published", "PublishedPort", KeyMapping::Form::number},
                                   {"protocol", "Protocol", KeyMapping::Form::text},
                                   {"mode", "PublishMode", KeyMapping::Form::text}};
    JsonEdit entry;
    exportKeys(keys, port, entry);
    service.append("ports", entry);
  }

  void exportMount(const Json& mount, JsonEdit& service) {
    JsonEdit entry, volume;
    exportKeys(mountKeys(), mount, entry);
    const std::string source(base::text(mount, "Source"));
    if (base::text(mount, "Type") == services::contentMountType)
      entry.setText("type", "bind").setText("source", source.substr(0, source.rfind('@')));
    if (base::text(mount, "Type") == "volume" && !source.empty()) {
      const Json& labels = at(mount, "VolumeOptions.Labels");
      exportKeys(volumeKeys(), mount, volume);
      exportLabels("labels", labels, volume);
      const bool isExternal = volume.json().ObjectEmpty() && !base::member(labels, stackLabel);
      entry.setText("source", declare("volumes", source, std::move(volume), isExternal));
    }
    service.append("volumes", entry);
  }

  void exportNetwork(const Json& attachment, const std::string& key, JsonEdit& service) {
    const std::string name(base::text(attachment, "Target"));
    const bool isExternal = !live_.networks.contains(name);
    const JsonEdit request(isExternal ? "" : live_.networks.at(name));
    JsonEdit network, entry;
    exportKeys(networkKeys(), request.json(), network);
    exportLabels("labels", request["Labels"], network);
    std::vector<std::string> aliases = base::texts(attachment, "Aliases");
    if (!aliases.empty() && aliases.back() == key) aliases.pop_back();
    if (!aliases.empty()) entry.setTexts("aliases", aliases);
    service.setMember("networks", declare("networks", name, std::move(network), isExternal),
                      entry.json());
  }

  void exportData(const DataNames& names, const Json& reference, JsonEdit& service) {
    JsonEdit entry;
    entry.setText("source", declare(names.composeKey, plainText(at(reference, names.name)),
                                    JsonEdit(), true));
    const Json& file = at(reference, "File");
    entry.set("target", at(file, "Name"));
    if (base::text(file, "UID") != "0") entry.set("uid", at(file, "UID"));
    if (base::text(file, "GID") != "0") entry.set("gid", at(file, "GID"));
    if (base::number(file, "Mode") != 0444) entry.set("mode", at(file, "Mode"));
    service.append(names.composeKey, entry);
  }

  const std::string& stack_;
  const StackSpecs& live_;
  JsonEdit file_;
};

}  // namespace

std::string exportStack(const std::string& stack, const StackSpecs& live) {
  return StackExporter(stack, live).yaml();
}

}  // namespace apps
