#include "workloads/apps/model/preview_specs.h"

#include <set>

#include "base/api_error.h"
#include "base/text.h"
#include "labels/preview_label.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

constexpr const char* previewHostConfig = "io.drover.host-config";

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
    confineMounts();
    for (const char* path : {"Labels", "TaskTemplate.ContainerSpec.Labels"})
      dropLabels(spec_, path);
    if (!dropped_.empty())
      warnings.push_back(subject_ + ": a preview ignores the labels " +
                         base::joined({dropped_.begin(), dropped_.end()}));
    if (!base::elements(given_["EndpointSpec.Ports"]).empty())
      warnings.push_back(subject_ + ": a preview publishes no ports; give it a route");
    spec_.erase("EndpointSpec.Ports");
    confineHostConfig();
    for (const std::string& each : base::texts(given_["TaskTemplate.ContainerSpec"], "Env")) {
      const std::string name = each.substr(0, each.find('='));
      if ((name.starts_with("VIRTUAL_") ? each : name).contains("{{"))
        refuseInPreview(subject_, "have a template in the variable " + name);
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

  void dropLabels(JsonEdit& json, std::string_view path) {
    Labels given = textMembers(json[path]);
    const auto isDropped = [this](const auto& each) {
      const bool isKept = labels::isKeptInPreview(each.first, each.second);
      if (!isKept) dropped_.insert(each.first);
      return !isKept;
    };
    if (std::erase_if(given, isDropped) > 0) json.setLabels(path, given);
  }

  void confineMounts() {
    spec_.erase("TaskTemplate.ContainerSpec.Mounts");
    for (const Json& each : base::elements(given_["TaskTemplate.ContainerSpec.Mounts"])) {
      const std::string type(base::text(each, "Type")), source(base::text(each, "Source"));
      if (type == "volume" && !source.empty()) requireOwn("volume", source);
      if (type != "volume" && type != "tmpfs" && type != services::contentMountType)
        refuseInPreview(subject_, "mount " + source + " of the host");
      if (!at(each, "VolumeOptions.DriverConfig.Options").IsNull())
        refuseInPreview(subject_, "give the volume " + source + " driver options");
      JsonEdit mount(jsonText(each));
      dropLabels(mount, "VolumeOptions.Labels");
      spec_.append("TaskTemplate.ContainerSpec.Mounts", mount);
    }
  }

  const std::string prefix_, subject_;
  const JsonEdit given_;
  JsonEdit spec_;
  std::set<std::string> dropped_;  // the keys of labels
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
  for (auto& [name, request] : specs.networks)
    request = JsonEdit(request).setMember("Labels", labels::previewLabel, textValue(stack)).text();
  std::vector<std::string> warnings;
  for (auto& [name, spec] : specs.services)
    spec = PreviewService(stack, name, spec).confine(warnings);
  return warnings;
}

}  // namespace apps
