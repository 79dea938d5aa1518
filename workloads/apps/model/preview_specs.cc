#include "workloads/apps/model/preview_specs.h"

#include "base/api_error.h"
#include "base/text.h"
#include "labels/preview_label.h"
#include "labels/storage_labels.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

constexpr const char* previewHostConfig = "io.drover.host-config";

// Returns whether it has dropped any.
bool dropProtectionLabels(JsonEdit& json, std::string_view path) {
  Labels given = textMembers(json[path]);
  const size_t dropped = std::erase_if(given, [](const auto& each) {
    return labels::findStorageKey(each.first) || each.first == "io.drover.lock" ||
           each.first == "io.drover.system";
  });
  if (dropped > 0) json.setLabels(path, given);
  return dropped > 0;
}

class PreviewService {
 public:
  PreviewService(const std::string& stack, const std::string& name, const std::string& spec)
      : prefix_(stack + "_"), subject_("service " + name), given_(spec), spec_(spec) {}

  std::string confine(std::vector<std::string>& warnings) {
    for (const Json& each : base::elements(given_["TaskTemplate.Networks"]))
      requireOwn("network", base::text(each, "Target"));
    for (const DataNames& names : dataKinds) {
      for (const Json& each : base::elements(given_[names.list]))
        requireOwn(names.word, base::text(each, names.name));
    }
    bool hasDropped = confineMounts();
    for (const char* path : {"Labels", "TaskTemplate.ContainerSpec.Labels"})
      hasDropped |= dropProtectionLabels(spec_, path);
    if (hasDropped)
      warnings.push_back(subject_ + ": a preview has no snapshots, backups, replicas or locks");
    if (!base::elements(given_["EndpointSpec.Ports"]).empty())
      warnings.push_back(subject_ + ": a preview publishes no ports; give it a route");
    spec_.erase("EndpointSpec.Ports");
    confineHostConfig();
    for (const std::string& each : base::texts(given_["TaskTemplate.ContainerSpec"], "Env")) {
      if (each.starts_with("VIRTUAL_") && each.find("{{") != each.npos)
        refuseInPreview(subject_, "have a template in " + each.substr(0, each.find('=')));
    }
    const char* path = "TaskTemplate.ContainerSpec.Labels";
    if (textMembers(given_[path]).contains(std::string(services::sidekicksLabel)))
      refuseInPreview(subject_, "have sidekicks");
    spec_.setMember(path, labels::previewLabel, textValue(prefix_.substr(0, prefix_.size() - 1)));
    return spec_.text();
  }

 private:
  // The engine ignores the case of member names.
  void confineHostConfig() {
    const JsonEdit given(
        base::text(given_["TaskTemplate.ContainerSpec.Labels"], previewHostConfig));
    JsonEdit host(given.text());
    for (const auto& each : membersOf(given.json())) {
      const std::string name = base::lowered(each.first);
      if (name == "binds" || name == "mounts" || name == "volumesfrom")
        refuseInPreview(subject_, "have " + each.first + " in " + previewHostConfig);
      if (name != "portbindings" && name != "publishallports") continue;
      spec_.setMember("TaskTemplate.ContainerSpec.Labels", previewHostConfig,
                      textValue(host.erase(each.first).text()));
    }
  }

  void requireOwn(const std::string& kind, std::string_view name) const {
    if (!name.starts_with(prefix_))
      refuseInPreview(subject_, "use the " + kind + " " + std::string(name) +
                                    ", which is external or has a name of its own");
  }

  bool confineMounts() {
    bool hasDropped = false;
    spec_.erase("TaskTemplate.ContainerSpec.Mounts");
    for (const Json& each : base::elements(given_["TaskTemplate.ContainerSpec.Mounts"])) {
      const std::string type(base::text(each, "Type")), source(base::text(each, "Source"));
      if (type == "volume" && !source.empty()) requireOwn("volume", source);
      if (type != "volume" && type != "tmpfs" && type != services::contentMountType)
        refuseInPreview(subject_, "mount " + source + " of the host");
      if (!at(each, "VolumeOptions.DriverConfig.Options").IsNull())
        refuseInPreview(subject_, "give the volume " + source + " driver options");
      JsonEdit mount(jsonText(each));
      hasDropped |= dropProtectionLabels(mount, "VolumeOptions.Labels");
      spec_.append("TaskTemplate.ContainerSpec.Mounts", mount);
    }
    return hasDropped;
  }

  const std::string prefix_, subject_;
  const JsonEdit given_;
  JsonEdit spec_;
};

}  // namespace

void refuseInPreview(const std::string& subject, const std::string& what) {
  throw base::ApiError(
      400, subject + ": a preview cannot " + what + ", because it must stay apart from production");
}

std::vector<std::string> confineSpecs(const std::string& stack, StackSpecs& specs) {
  const auto requireOwnNames = [&stack](const char* kind, const auto& objects) {
    for (const auto& each : objects) {
      if (!each.first.starts_with(stack + "_"))
        refuseInPreview(kind + (" " + each.first), "give it a name of its own");
    }
  };
  requireOwnNames("network", specs.networks);
  for (const DataNames& names : dataKinds) requireOwnNames(names.word, specs.data(names.kind));
  std::vector<std::string> warnings;
  for (auto& [name, spec] : specs.services)
    spec = PreviewService(stack, name, spec).confine(warnings);
  return warnings;
}

}  // namespace apps
