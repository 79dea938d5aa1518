// Maps one service of a Compose file to a ServiceSpec.

#include <re2/re2.h>

#include <algorithm>
#include <tuple>

#include "base/size.h"
#include "labels/update_labels.h"
#include "workloads/apps/model/mapping_parts.h"
#include "workloads/apps/model/route_ports.h"
#include "workloads/services/spec/scheduled_jobs.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

std::string inContainerSpec(const char* member) {
  return std::string("TaskTemplate.ContainerSpec.") + member;
}

// Returns the text before the first separator and the text after it.
std::pair<std::string, std::string> splitOnce(const std::string& text, const char* separators) {
  const size_t at = text.find_first_of(separators);
  return {text.substr(0, at), at == text.npos ? "" : text.substr(at + 1)};
}

class ServiceMapper {
 public:
  ServiceMapper(Mapping& mapping, const std::string& key)
      : mapping_(mapping),
        key_(key),
        service_(mapping.declared("services", key), "service " + key) {}

  std::string map() {
    // What `docker stack deploy` always sends, and what therefore counts for a task's revision.
    spec_ = JsonEdit(
        R"({"TaskTemplate":{"ContainerSpec":{"Privileges":{"CredentialSpec":null,)"
        R"("SELinuxContext":null,"NoNewPrivileges":false}},"Resources":{},"Placement":{}},)"
        R"("EndpointSpec":{}})");
    spec_.setText("Name", mapping_.stack + "_" + key_);
    service_.copy(specKeys(), spec_);
    service_.copy(hostConfigKeys(), host_);
    mapImage();
    mapProcess();
    mapEnvironment();
    mapCapabilities();
    mapHosts();
    mapDevices();
    mapMode();
    mapRestart();
    mapPlacement();
    mapNetworks();
    mapPorts();
    mapLabels(mapMounts(mapping_, service_, key_, spec_));
    if (const auto move = routeMoveToNodePort(spec_, service_.take("expose")))
      mapping_.warn(service_, routeMoveWarning(*move));
    // These have done their work in Compose, or have no meaning on a network of the stack.
    for (const char* key : {"profiles", "env_file", "label_file", "extends", "attach"})
      service_.take(key);
    for (const char* key : {"develop", "domainname", "mac_address", "external_links"}) {
      if (!service_.take(key).IsNull())
        mapping_.warn(service_, std::string(key) + " has no effect in a stack");
    }
    service_.finish();
    return spec_.text();
  }

 private:
  void mapImage() {
    if (service_.text("image").empty()) service_.refuse("it has neither image nor build");
    if (!service_.take("build").IsNull())
      mapping_.warn(service_,
                    "its image is pulled, because it has both image and build; to build it, deploy "
                    "with --build");
    const std::string policy = service_.text("pull_policy");
    if (!policy.empty() && policy != "always" && policy != "missing" && policy != "if_not_present")
      mapping_.warn(service_, "pull_policy has no effect in a stack; each deploy looks up the tag");
    if (const auto [os, rest] = splitOnce(service_.text("platform"), "/"); !rest.empty()) {
      JsonEdit platform;
      platform.setText("Architecture", splitOnce(rest, "/").first).setText("OS", os);
      spec_.append("TaskTemplate.Placement.Platforms", platform);
    }
  }

  void mapProcess() {
    // To the engine, an entrypoint of one empty word resets that of the image.
    if (const Json& given = service_.take("entrypoint"); given.IsArray() && given.Empty())
      spec_.setTexts(inContainerSpec("Command"), {""});
    if (service_.take("healthcheck.disable").IsTrue())
      spec_.set(inContainerSpec("Healthcheck"), JsonEdit(R"({"Test":["NONE"]})"));
    if (!spec_["TaskTemplate.LogDriver"].IsNull() && service_.text("logging.driver").empty())
      host_.set("LogConfig.Config", spec_["TaskTemplate.LogDriver.Options"]);
    for (const auto& [name, value] : membersOf(service_.take("ulimits"))) {
      Section limit = service_.child(*value, "ulimits." + name);
      JsonEdit entry;
      entry.setText("Name", name).setNumber("Hard", limit.number(value->IsObject() ? "hard" : ""));
      entry.setNumber("Soft", limit.number(value->IsObject() ? "soft" : ""));
      spec_.append(inContainerSpec("Ulimits"), entry);
    }
    for (const char* key : {"ipc", "pid"}) {
      if (service_.text(key).contains(':'))
        service_.refuse(std::string(key) +
                        " cannot name another container in a stack; use \"docker compose up\"");
    }
    for (const Json& each : base::elements(service_.take("tmpfs"))) {
      const auto [path, options] = splitOnce(plainText(each), ":");
      host_.setMember("Tmpfs", path, textValue(options));
    }
  }

  // A service expands {{.Task.Slot}} and the like. Other braces, and those in a variable, are text.
  std::string withLiteralBraces(std::string entry) const {
    if (!entry.contains("{{")) return entry;
    std::string rest = entry;
    RE2::GlobalReplace(&rest, R"(\{\{\s*((index\s+)?\.(Service|Node|Task)\.|"\{\{"))", "");
    auto isInEntry = [&](const auto& variable) {
      return variable.second.contains("{{") && entry.contains(variable.second);
    };
    if (!rest.contains("{{") && std::ranges::none_of(mapping_.project.variables, isInEntry))
      return entry;
    return replaced(std::move(entry), "{{", R"({{"{{"}})");
  }

  void mapEnvironment() {
    std::vector<std::string> entries;
    for (const auto& [name, value] : membersOf(service_.take("environment")))
      entries.push_back(withLiteralBraces(value->IsNull() ? name : name + "=" + plainText(*value)));
    std::ranges::sort(entries);
    if (!entries.empty()) spec_.setTexts(inContainerSpec("Env"), entries);
  }

  void mapCapabilities() {
    std::set<std::string> added;
    for (const char* member : {"CapabilityAdd", "CapabilityDrop"}) {
      std::set<std::string> names;
      for (std::string name : base::texts(spec_["TaskTemplate.ContainerSpec"], member)) {
        for (char& each : name) each = static_cast<char>(std::toupper(each & 0x7f));
        names.insert(name == "ALL" || name.starts_with("CAP_") ? name : "CAP_" + name);
      }
      if (names.contains("ALL")) names = {"ALL"};
      spec_.erase(inContainerSpec(member));
      for (const std::string& each : names) {
        if (added.insert(each).second) spec_.append(inContainerSpec(member), textValue(each));
      }
    }
  }

  void mapHosts() {
    std::vector<std::string> order;
    for (const base::YamlNode& file : mapping_.written) {
      for (const base::YamlNode& each : file["services"][key_]["extra_hosts"].items)
        order.push_back(splitOnce(each.text, "=:").first);
    }
    std::multimap<ptrdiff_t, std::string> hosts;
    for (const Json& each : base::elements(service_.take("extra_hosts"))) {
      const auto [name, address] = splitOnce(plainText(each), "=:");
      hosts.emplace(std::ranges::find(order, name) - order.begin(),
                    std::string(address).append(" ").append(name));
    }
    for (const auto& each : hosts) spec_.append(inContainerSpec("Hosts"), textValue(each.second));
  }

  void mapDevices() {
    for (const Json& each : base::elements(service_.take("devices"))) {
      auto [source, rest] = splitOnce(plainText(each), ":");
      auto [target, access] = splitOnce(rest, ":");
      if (each.IsObject()) {
        source = base::text(each, "source");
        target = base::text(each, "target");
        access = base::text(each, "permissions");
      }
      JsonEdit device;
      device.setText("PathOnHost", source);
      device.setText("PathInContainer", target.empty() ? source : target);
      host_.append("Devices", device.setText("CgroupPermissions", access.empty() ? "rwm" : access));
    }
    for (const char* key : {"gpus", "deploy.resources.reservations.devices"}) {
      for (const Json& each : base::elements(service_.take(key))) {
        constexpr KeyMapping keys[] = {{"driver", "Driver", KeyMapping::Form::text},
                                       {"count", "Count", KeyMapping::Form::number},
                                       {"device_ids", "DeviceIDs", KeyMapping::Form::texts},
                                       {"options", "Options", KeyMapping::Form::textMap}};
        Section device = service_.child(each, key);
        JsonEdit request;
        device.copy(keys, request);
        JsonEdit needs(R"({"all":["gpu"]})");
        if (device.take("capabilities").IsArray()) needs.set("all", device.take("capabilities"));
        request.append("Capabilities", needs["all"]);
        device.finish();
        host_.append("DeviceRequests", request);
      }
    }
  }

  bool mustComplete() const {
    return std::ranges::any_of(membersOf(at(mapping_.model, "services")), [&](const auto& each) {
      const Json& dependency = base::child(at(*each.second, "depends_on"), key_.c_str());
      return base::text(dependency, "condition") == "service_completed_successfully";
    });
  }

  void mapMode() {
    std::string mode = service_.text("deploy.mode");
    if (mode.empty()) mode = "replicated";
    if (mustComplete() && !mode.ends_with("-job")) mode += "-job";
    const char* key = service_.take("scale").IsNull() ? "deploy.replicas" : "scale";
    service_.take("deploy.replicas");
    const bool hasCount = !service_.take(key).IsNull();
    if (mode == "replicated") {
      spec_.set("Mode.Replicated", JsonEdit());
      if (hasCount) spec_.setNumber("Mode.Replicated.Replicas", service_.number(key));
    } else if (mode == "replicated-job") {
      for (const char* member : {"MaxConcurrent", "TotalCompletions"})
        spec_.setMember("Mode.ReplicatedJob", member, Json(hasCount ? service_.number(key) : 1));
    } else if (mode == "global" || mode == "global-job") {
      if (hasCount) service_.refuse("a global service cannot have replicas");
      spec_.set(mode == "global" ? "Mode.Global" : "Mode.GlobalJob", JsonEdit());
    } else {
      service_.refuse("deploy.mode must be replicated, global, replicated-job or global-job");
    }
    const Labels own = textMembers(service_.take("labels"));
    for (const char* policy : {"UpdateConfig", "RollbackConfig"}) {
      if (labels::asksToStartFirst({own.begin(), own.end()}) &&
          !base::member(spec_[policy], "Order") && !mode.ends_with("-job"))
        spec_.setMember(policy, "Order", textValue("start-first"));
      if (spec_[policy].IsObject() && !base::member(spec_[policy], "Parallelism"))
        spec_.setMember(policy, "Parallelism", Json(1));
    }
  }

  void mapRestart() {
    const auto [policy, attempts] = splitOnce(service_.text("restart"), ":");
    if (policy.empty() || !spec_["TaskTemplate.RestartPolicy"].IsNull()) return;
    const Labels conditions{
        {"always", "any"}, {"unless-stopped", "any"}, {"on-failure", "on-failure"}, {"no", "none"}};
    const std::optional<uint64_t> count = base::parseCount(attempts.empty() ? "0" : attempts);
    if (!conditions.contains(policy) || !count)
      service_.refuse("restart must be no, always, unless-stopped or on-failure[:COUNT]");
    spec_.setText("TaskTemplate.RestartPolicy.Condition", conditions.at(policy));
    spec_.set("TaskTemplate.RestartPolicy.MaxAttempts", Json(*count));
  }

  void mapPlacement() {
    for (const Json& each : base::elements(service_.take("deploy.placement.preferences")))
      spec_.append("TaskTemplate.Placement.Preferences",
                   JsonEdit().setText("Spread.SpreadDescriptor", base::text(each, "spread")));
    for (const Json& each :
         base::elements(service_.take("deploy.resources.reservations.generic_resources"))) {
      Section given = service_.child(each, "generic_resources");
      JsonEdit resource;
      resource.setText("DiscreteResourceSpec.Kind", given.text("discrete_resource_spec.kind"));
      resource.setNumber("DiscreteResourceSpec.Value",
                         given.number("discrete_resource_spec.value"));
      spec_.append("TaskTemplate.Resources.Reservations.GenericResources", resource);
    }
  }

  // Returns the names besides its key under which other services expect this one.
  std::set<std::string> otherNames() {
    std::set<std::string> names{service_.text("container_name")};
    service_.take("links");
    for (const auto& [key, other] : membersOf(at(mapping_.model, "services"))) {
      for (const std::string& link : base::texts(*other, "links")) {
        if (const auto [target, alias] = splitOnce(link, ":"); target == key_) names.insert(alias);
      }
    }
    names.erase("");
    names.erase(key_);
    return names;
  }

  void mapNetworks() {
    const std::set<std::string> names = otherNames();
    std::map<std::string, JsonEdit> attachments;
    const std::string mode = service_.text("network_mode");
    if (!mode.empty() && mode != "host" && mode != "bridge")
      service_.refuse("network_mode must be host or bridge in a stack; use \"docker compose up\"");
    if (!mode.empty()) attachments[mode];
    for (const auto& [key, value] : membersOf(service_.take("networks"))) {
      const std::string target = mapping_.nameOf("networks", key);
      JsonEdit& attachment = attachments[target];
      constexpr KeyMapping keys[] = {{"aliases", "Aliases", KeyMapping::Form::texts},
                                     {"driver_opts", "DriverOpts", KeyMapping::Form::textMap}};
      Section network = service_.child(*value, "networks." + key);
      network.copy(keys, attachment);
      network.finish();
      if (target == "host" || target == "bridge") continue;
      for (const std::string& each : names) attachment.append("Aliases", textValue(each));
      attachment.append("Aliases", textValue(key_));
    }
    for (auto& [target, attachment] : attachments)
      spec_.append("TaskTemplate.Networks", attachment.setText("Target", target));
  }

  bool isWrittenWithoutProtocol(int64_t target) const {
    return std::ranges::any_of(mapping_.written, [&](const base::YamlNode& file) {
      return std::ranges::any_of(file["services"][key_]["ports"].items, [&](const auto& each) {
        return each["target"].text == std::to_string(target) && !each.has("protocol");
      });
    });
  }

  // A port with an address is published on the task's node alone, and only on that address.
  void mapPorts() {
    const auto given = base::elements(service_.take("ports"));
    if (!given.empty() && service_.text("network_mode") == "host")
      return mapping_.warn(service_, "ports have no effect with network_mode: host");
    std::set<std::tuple<int64_t, int64_t, std::string, std::string>> ports;
    JsonEdit bindings;
    bool hasAddress = false;
    for (const Json& each : given) {
      Section port = service_.child(each, "ports");
      const std::string address = port.text("host_ip"), protocol = port.text("protocol");
      const int64_t target = port.number("target");
      const int64_t published = port.text("published").empty() ? 0 : port.number("published");
      std::string mode = port.text("mode");
      for (const char* note : {"name", "app_protocol"}) port.take(note);
      port.finish();
      if (!address.empty() && address != "0.0.0.0" && address != "::") {
        hasAddress = true;
        mode = "host";
        mapping_.warn(service_, "port " + std::to_string(published ? published : target) +
                                    " is published on " + address + " of the task's node only");
      }
      ports.emplace(published, target, protocol, mode);
      if (mode != "host") continue;
      JsonEdit binding;
      binding.setText("HostIp", address);
      binding.setText("HostPort", published ? std::to_string(published) : "");
      bindings.append(std::to_string(target) + "/" + protocol, binding);
    }
    if (hasAddress) host_.set("PortBindings", bindings);
    for (const auto& [published, target, protocol, mode] : ports) {
      JsonEdit port;
      if (protocol != "tcp" || !isWrittenWithoutProtocol(target))
        port.setText("Protocol", protocol);
      port.setNumber("TargetPort", target);
      if (published) port.setNumber("PublishedPort", published);
      spec_.append("EndpointSpec.Ports", port.setText("PublishMode", mode));
    }
  }

  void mapLabels(const std::string& volumeTrees) {
    Labels own = mapping_.labelsOf(service_.take("deploy.labels"));
    own[stackImageLabel] = service_.text("image");
    // On the service and not on its containers, so that it does not replace tasks.
    for (const auto& each : membersOf(service_.take("depends_on"))) {
      if (mapping_.declared("services", each.first).IsNull()) continue;  // not required
      std::string& list = own[dependsOnLabel];
      list += (list.empty() ? "" : ",") + each.first;
    }
    spec_.setLabels("Labels", own);
    Labels ofTasks = mapping_.labelsOf(service_.take("labels"));
    ofTasks.erase(services::volumeTreesLabel);
    if (!volumeTrees.empty()) ofTasks[services::volumeTreesLabel] = volumeTrees;
    if (!host_.json().ObjectEmpty()) {
      std::string& label = ofTasks["io.drover.host-config"];
      if (!label.empty() && !base::parseJson(label).IsObject())
        service_.refuse("the label io.drover.host-config must be a JSON object");
      const JsonEdit given(label);
      for (const auto& [name, value] : membersOf(given.json())) host_.setMember("", name, *value);
      label = host_.text();
    }
    spec_.setLabels(inContainerSpec("Labels"), ofTasks);
    if (mustComplete() && services::cronJobsOf(services::ServiceSpec(spec_.text())).ofService())
      mapping_.warn(service_,
                    "no service waits for this scheduled job, because a deploy starts no run; "
                    "start one with \"docker drover cron run\", or add a job without a schedule");
  }

  Mapping& mapping_;
  const std::string& key_;
  Section service_;
  JsonEdit spec_, host_;
};

}  // namespace

std::string mapService(Mapping& mapping, const std::string& key) {
  return ServiceMapper(mapping, key).map();
}

}  // namespace apps
