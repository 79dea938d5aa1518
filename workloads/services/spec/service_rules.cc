#include "workloads/services/spec/service_rules.h"

#include <algorithm>

#include "access/allowlist/containers.h"
#include "docker/create_request.h"
#include "labels/text.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task_files.h"

namespace services {
namespace {

using allowlist::Reference;
using allowlist::Verdict;

constexpr const char* hostConfigLabel = "io.drover.host-config";
constexpr const char* containerSpecPath = "TaskTemplate.ContainerSpec";

// The members that an object may have, by its path without list indexes. An object that is not
// listed here either goes into the container's request and is judged there, or grants nothing.
const std::map<std::string_view, std::string_view>& listedSpecMembers() {
  static const std::map<std::string_view, std::string_view> listed{
      {"", "Name Labels TaskTemplate Mode UpdateConfig RollbackConfig Networks EndpointSpec"},
      {"Networks", "Target Aliases"},
      {"EndpointSpec", "Mode Ports"},
      {"EndpointSpec.Ports", "Name Protocol TargetPort PublishedPort PublishMode"},
      {"TaskTemplate",
       "ContainerSpec Resources RestartPolicy Placement Networks LogDriver ForceUpdate Runtime"},
      {"TaskTemplate.Networks", "Target Aliases"},
      {"TaskTemplate.LogDriver", "Name Options"},
      {"TaskTemplate.Resources", "Limits Reservations SwapBytes MemorySwappiness"},
      {"TaskTemplate.ContainerSpec",
       "Image Labels Command Args Hostname Env Dir User Groups Privileges Init StopSignal TTY "
       "OpenStdin ReadOnly Mounts StopGracePeriod Healthcheck Hosts DNSConfig Secrets Configs "
       "Isolation Sysctls CapabilityAdd CapabilityDrop Ulimits OomScoreAdj PidsLimit"},
      {"TaskTemplate.ContainerSpec.Privileges", "SELinuxContext Seccomp AppArmor NoNewPrivileges"},
      {"TaskTemplate.ContainerSpec.Privileges.Seccomp", "Mode"},
      {"TaskTemplate.ContainerSpec.Privileges.AppArmor", "Mode"},
      {"TaskTemplate.ContainerSpec.Secrets", "File SecretID SecretName"},
      {"TaskTemplate.ContainerSpec.Configs", "File ConfigID ConfigName"},
  };
  return listed;
}

bool isUnset(const rapidjson::Value& json) {
  if (json.IsObject()) {
    for (const auto& each : json.GetObject()) {
      if (!isUnset(each.value)) return false;
    }
    return true;
  }
  return json.IsNull() || json.IsFalse() || (json.IsArray() && json.Empty()) ||
         (json.IsString() && json.GetStringLength() == 0) ||
         (json.IsNumber() && json.GetDouble() == 0);
}

// Their delivery checks that they are of a revision which a member may read.
void removeContentMounts(rapidjson::Value& container) {
  if (base::elements(container, "Mounts").empty()) return;
  rapidjson::Value& mounts = container["Mounts"];
  for (auto* each = mounts.Begin(); each != mounts.End();)
    each = base::text(*each, "Type") == contentMountType ? mounts.Erase(each) : each + 1;
}

class SpecJudge {
 public:
  explicit SpecJudge(const allowlist::Rules& rules) : rules_(rules) {}

  void refuse(const std::string& field, const std::string& action, const std::string& remedy) {
    if (verdict.isAllowed())
      verdict.refusal =
          field + ": members of " + rules_.environment + " may not " + action + "; " + remedy;
    verdict.refusedFields.push_back(field);
  }

  void add(Verdict other) {
    if (verdict.isAllowed()) verdict.refusal = std::move(other.refusal);
    std::ranges::move(other.refusedFields, std::back_inserter(verdict.refusedFields));
    std::ranges::move(other.references, std::back_inserter(verdict.references));
  }

  void checkMembers(const rapidjson::Value& json, const std::string& path, std::string_view names) {
    for (const rapidjson::Value& each : base::elements(json)) checkMembers(each, path, names);
    if (!json.IsObject()) return;
    const std::vector<labels::Part> listed = labels::parts(names, ' ');
    for (const auto& each : json.GetObject()) {
      const std::string_view name = base::asText(each.name);
      const std::string field = std::string(path).append(path.empty() ? "" : ".").append(name);
      const auto below = listedSpecMembers().find(field);
      if (!std::ranges::contains(listed, name, &labels::Part::text)) {
        if (!isUnset(each.value)) refuse(field.substr(0, 200), "set this field", "remove it");
      } else if (below != listedSpecMembers().end()) {
        checkMembers(each.value, field, below->second);
      }
    }
  }

  // The expansion ignores any other value.
  void checkDefault(const rapidjson::Value& object, const char* name, const std::string& field) {
    const std::string_view value = base::text(object, name);
    if (!value.empty() && value != "default")
      refuse(field, "use a value other than the default", "remove it");
  }

  void checkPorts(const Spec& spec) {
    for (const ServicePort& port : spec.ports) {
      if (port.published == 22 || rules_.reservedPorts.contains(port.published))
        refuse("EndpointSpec.Ports", "publish the reserved port " + std::to_string(port.published),
               "choose another port");
    }
  }

  void checkFiles(const rapidjson::Value& container) {
    for (const TaskFile& file : filesOf(container)) {
      const bool isSecret = file.kind == "secret";
      std::string field(containerSpecPath);
      field += isSecret ? ".Secrets" : ".Configs";
      if (file.mode > 0777) refuse(field, "use a file mode above 0777", "remove the special bits");
      if (file.object.empty()) continue;  // a stack has yet to create it
      verdict.references.push_back(
          {isSecret ? Reference::Kind::secret : Reference::Kind::config, file.object, field});
    }
  }

  // A bind is allowed by its exact path, which a template would change from task to task.
  void checkTemplates(const rapidjson::Value& container) {
    for (const rapidjson::Value& mount : base::elements(container, "Mounts")) {
      if (base::text(mount, "Type") != "volume" && base::text(mount, "Source").contains("{{"))
        refuse(std::string(containerSpecPath) + ".Mounts", "use a template in a host path",
               "write the path out");
    }
  }

  // The label's members are repeated after those of the expansion, and an engine merges the
  // elements of two lists of mounts field by field. Two allowed mounts could become one that is
  // not.
  void checkHostConfig(const std::map<std::string, std::string>& given, bool hasMounts) {
    const std::string& value = given.at(hostConfigLabel);
    const std::string field = std::string(containerSpecPath) + ".Labels";
    add(allowlist::checkLabels(given, field, rules_));
    const Verdict alone = allowlist::checkContainer("{\"HostConfig\":" + value + "}", rules_);
    if (hasMounts &&
        !isUnset(base::child(part(base::parseJson(alone.body), "HostConfig"), "Mounts")))
      refuse(field, std::string("combine Mounts in ") + hostConfigLabel + " with other mounts",
             "move them to the service's mounts");
  }

  Verdict verdict;

 private:
  const allowlist::Rules& rules_;
};

}  // namespace

Verdict checkTask(const Service& service, const Task& task, const TaskNode& node,
                  const NetworkName& networkName, const allowlist::Rules& rules) {
  SpecJudge judge(rules);
  rapidjson::Document template_ = base::parseJson(service.templateOf(task.revision));
  const rapidjson::Value& container = part(template_, "ContainerSpec");
  std::map<std::string, std::string> given = base::textMap(container, "Labels");
  judge.checkFiles(container);
  judge.checkTemplates(container);
  if (given.contains(hostConfigLabel))
    judge.checkHostConfig(
        given, !base::elements(container, "Mounts").empty() || !filesOf(container).empty());
  given.erase(hostConfigLabel);

  // The request is judged without what droverd adds: the mounts of files, and the task's labels.
  if (!container.ObjectEmpty()) {
    for (const char* each : {"Secrets", "Configs", "Labels"})
      template_["ContainerSpec"].RemoveMember(each);
    removeContentMounts(template_["ContainerSpec"]);
  }
  Service bare;
  bare.id = service.id;
  bare.spec = service.spec;
  bare.asked = service.asked;
  bare.templates = {{task.revision, textOf(template_)}};
  docker::CreateRequest request(requestOf(bare, task, node, networkName).body);
  request.setLabels({given.begin(), given.end()});
  Verdict ofContainer = allowlist::checkContainer(request.body(), rules);
  if (!ofContainer.isAllowed()) ofContainer.refusal.insert(0, "the task's container: ");
  judge.add(std::move(ofContainer));
  return std::move(judge.verdict);
}

Verdict checkService(const Service& service, const NetworkName& networkName,
                     const allowlist::Rules& rules) {
  SpecJudge judge(rules);
  const rapidjson::Document spec = base::parseJson(service.spec);
  const rapidjson::Value& container = part(part(spec, "TaskTemplate"), "ContainerSpec");
  const std::string path = containerSpecPath;
  judge.checkMembers(spec, "", listedSpecMembers().at(""));
  judge.checkDefault(container, "Isolation", path + ".Isolation");
  for (const char* each : {"Seccomp", "AppArmor"})
    judge.checkDefault(part(part(container, "Privileges"), each), "Mode",
                       std::string(path).append(".Privileges.").append(each));
  judge.checkPorts(service.asked);
  judge.add(allowlist::checkLabels(base::textMap(spec, "Labels"), "Labels", rules));
  Task task;
  task.id = "task";
  task.slot = 1;
  task.revision = service.revision;
  judge.add(checkTask(service, task, {"node", "node", "linux", "x86_64"}, networkName, rules));
  return std::move(judge.verdict);
}

}  // namespace services
