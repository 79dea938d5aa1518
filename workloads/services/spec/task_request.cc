#include "workloads/services/spec/task_request.h"

#include <algorithm>
#include <cctype>
#include <utility>
#include <vector>

#include "base/json.h"
#include "cluster/catalog/volume_record.h"
#include "labels/text.h"
#include "workloads/services/spec/port_address.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task_files.h"
#include "workloads/services/spec/task_volumes.h"
#include "workloads/services/spec/template.h"

namespace services {
namespace {

using base::JsonWriter;
using base::member;
using base::text;
using rapidjson::Value;

// Fills templates in, and remembers the first that is none.
class Filler {
 public:
  explicit Filler(TemplateValues values) : values_(std::move(values)) {}
  std::string operator()(std::string_view given) {
    if (given.find("{{") == given.npos) return std::string(given);
    Expanded expanded = expand(given, values_);
    if (fault_.empty()) fault_ = expanded.fault;
    return std::move(expanded.text);
  }
  const std::string& fault() const { return fault_; }

 private:
  TemplateValues values_;
  std::string fault_;
};

// As it is, if it is there.
void copy(JsonWriter& json, const Value& from, const char* name, const char* as = nullptr) {
  const Value* found = member(from, name);
  if (found && !found->IsNull()) json.member(as ? as : name, *found);
}

void writeConfig(JsonWriter& json, const Value& container, const Spec& asked, Filler& fill) {
  json.member("Image", text(container, "Image"));
  // With a command of its own it does without all of the image's.
  copy(json, container, "Command", "Entrypoint");
  copy(json, container, "Args", "Cmd");
  json.member("Hostname", fill(text(container, "Hostname")));
  json.list("Env");
  for (const std::string& entry : base::texts(container, "Env")) json.value(fill(entry));
  for (const auto& [kind, count] : asked.reserve.generic) {
    std::string name = "DOCKER_RESOURCE_" + kind;
    for (char& each : name)
      each = static_cast<char>(std::toupper(static_cast<unsigned char>(each)));
    json.value(name + "=" + std::to_string(count));
  }
  json.endList();
  copy(json, container, "Dir", "WorkingDir");
  copy(json, container, "User");
  copy(json, container, "TTY", "Tty");
  copy(json, container, "OpenStdin");
  copy(json, container, "StopSignal");
  copy(json, container, "Healthcheck");
  if (uint64_t grace = base::number(container, "StopGracePeriod"))
    json.member("StopTimeout", grace / 1'000'000'000);
}

// The scheduler counts what a container's label reserves, or else its limits.
std::string reserveLabelOf(const labels::Resources& reserve) {
  std::string label;
  if (reserve.nanoCpus > 0)
    label = "cpus=" + std::to_string(static_cast<double>(reserve.nanoCpus) / 1e9);
  if (reserve.memory > 0)
    label += (label.empty() ? "memory=" : ",memory=") + std::to_string(reserve.memory);
  return label;
}

void writeLabels(JsonWriter& json, const Value& container, const Service& service, const Task& task,
                 const TaskNode& node) {
  std::map<std::string, std::string> labels;
  for (const auto& given : part(container, "Labels").GetObject()) {
    if (given.value.IsString())
      labels[std::string(base::asText(given.name))] = base::asText(given.value);
  }
  if (std::string reserve = reserveLabelOf(service.asked.reserve); !reserve.empty())
    labels.emplace("io.drover.reserve", std::move(reserve));
  labels[std::string(label::task)] = "";
  labels[std::string(label::taskId)] = task.id;
  labels[std::string(label::taskName)] = nameOf(task, service.asked.name);
  labels[std::string(label::nodeId)] = node.id;
  labels[std::string(label::serviceId)] = service.id;
  labels[std::string(label::serviceName)] = service.asked.name;
  labels[std::string(label::revision)] = task.revision;
  if (service.asked.isScheduled)
    labels[std::string(label::iteration)] = std::to_string(task.iteration);
  json.object("Labels");
  for (const auto& [key, value] : labels) json.member(key, value);
  json.endObject();
}

// Writes the member VolumeOptions with the label that marks the volume as one of each node.
void writePerNodeOptions(JsonWriter& json, const Value& options) {
  json.object("VolumeOptions");
  for (const auto& each : options.GetObject()) {
    if (base::asText(each.name) != "Labels") json.member(base::asText(each.name), each.value);
  }
  json.object("Labels").member(catalog::perNodeVolumeLabel, "true");
  for (const auto& each : part(options, "Labels").GetObject())
    json.member(base::asText(each.name), each.value);
  json.endObject().endObject();
}

void writeMounts(JsonWriter& json, const Value& container, const Spec& asked, const Task& task,
                 Filler& fill) {
  json.list("Mounts");
  size_t contentMounts = 0;
  each(container, "Mounts", [&](const Value& mount) {
    json.object();
    if (text(mount, "Type") == contentMountType) {
      json.member("Type", "bind").member("Source", contentPathOf(task.id, contentMounts++));
      json.member("Target", text(mount, "Target")).member("ReadOnly", true).endObject();
      return;
    }
    const bool isPerNode = scopeOf(mount, asked) == VolumeScope::perNode;
    if (isPerNode) writePerNodeOptions(json, part(mount, "VolumeOptions"));
    for (const auto& given : mount.GetObject()) {
      std::string_view name = base::asText(given.name);
      if (isPerNode && name == "VolumeOptions") continue;
      bool isFilled = (name == "Source" || name == "Target") && given.value.IsString();
      json.key(name);
      if (isFilled) {
        json.value(fill(base::asText(given.value)));
      } else {
        json.value(given.value);
      }
    }
    json.endObject();
  });
  for (const TaskFile& file : filesOf(container)) {
    json.object().member("Type", "bind").member("Source", pathOf(task.id, file));
    json.member("Target", file.target).member("ReadOnly", true).endObject();
  }
  json.endList();
}

// "10.0.0.1 name alias" becomes "name:10.0.0.1".
void writeHosts(JsonWriter& json, const Value& container) {
  if (base::texts(container, "Hosts").empty()) return;
  json.list("ExtraHosts");
  for (const std::string& entry : base::texts(container, "Hosts")) {
    std::vector<std::string_view> words;
    for (std::string_view rest = entry; !(rest = labels::trimmed(rest)).empty();) {
      size_t end = std::min(rest.find_first_of(" \t"), rest.size());
      words.push_back(rest.substr(0, end));
      rest.remove_prefix(end);
    }
    if (words.size() > 1) json.value(std::string(words[1]).append(":").append(words[0]));
  }
  json.endList();
}

void writeSecurity(JsonWriter& json, const Value& container) {
  const Value& privileges = part(container, "Privileges");
  if (privileges.ObjectEmpty()) return;
  json.list("SecurityOpt");
  const Value& selinux = part(privileges, "SELinuxContext");
  if (base::isTrue(selinux, "Disable")) json.value("label=disable");
  for (const char* name : {"User", "Role", "Type", "Level"}) {
    std::string_view value = text(selinux, name);
    if (!value.empty())
      json.value(std::string("label=") + labels::lowered(name) + ":" + std::string(value));
  }
  if (text(part(privileges, "Seccomp"), "Mode") == "unconfined") json.value("seccomp=unconfined");
  if (text(part(privileges, "AppArmor"), "Mode") == "disabled") json.value("apparmor=unconfined");
  if (base::isTrue(privileges, "NoNewPrivileges")) json.value("no-new-privileges=true");
  json.endList();
}

void writeResources(JsonWriter& json, const Value& task, const Value& container) {
  const Value& resources = part(task, "Resources");
  const Value& limits = part(resources, "Limits");
  copy(json, limits, "NanoCPUs", "NanoCpus");
  copy(json, limits, "MemoryBytes", "Memory");
  // The engine's limit is on memory and swap together. -1 means unlimited in both APIs.
  const int64_t memory = whole(limits, "MemoryBytes"), swap = whole(resources, "SwapBytes", -2);
  if (memory > 0 && swap >= -1)
    json.member("MemorySwap", swap == -1 || swap > INT64_MAX - memory ? -1 : memory + swap);
  copy(json, resources, "MemorySwappiness");
  const Value* pids =
      member(limits, "Pids") ? member(limits, "Pids") : member(container, "PidsLimit");
  if (pids && pids->IsInt64() && pids->GetInt64() > 0) json.member("PidsLimit", *pids);
}

void writeHostConfig(JsonWriter& json, const Value& template_, const Service& service,
                     const Task& task, Filler& fill,
                     const std::function<std::string(const std::string&)>& networkName,
                     const Value& defaultLog) {
  const Value& container = part(template_, "ContainerSpec");
  json.object("HostConfig");
  writeMounts(json, container, service.asked, task, fill);
  writeHosts(json, container);
  writeSecurity(json, container);
  writeResources(json, template_, container);
  copy(json, container, "ReadOnly", "ReadonlyRootfs");
  copy(json, container, "Groups", "GroupAdd");
  copy(json, container, "Init");
  copy(json, container, "Sysctls");
  copy(json, container, "CapabilityAdd", "CapAdd");
  copy(json, container, "CapabilityDrop", "CapDrop");
  copy(json, container, "Ulimits");
  copy(json, container, "OomScoreAdj");
  const Value& dns = part(container, "DNSConfig");
  copy(json, dns, "Nameservers", "Dns");
  copy(json, dns, "Search", "DnsSearch");
  copy(json, dns, "Options", "DnsOptions");
  const Value& ownLog = part(template_, "LogDriver");
  const Value& log = text(ownLog, "Name").empty() ? defaultLog : ownLog;
  if (!text(log, "Name").empty()) {
    json.object("LogConfig").member("Type", text(log, "Name"));
    copy(json, log, "Options", "Config");
    json.endObject();
  }
  json.object("PortBindings");
  // A task of an earlier revision would publish a restricted port on all addresses.
  const rapidjson::Document newer =
      base::parseJson(task.revision == service.revision ? "{}" : service.spec);
  for (const ServicePort& port : service.asked.ports) {
    if (!port.onHost || bindsToAddress(part(newer, "TaskTemplate"), port)) continue;
    json.list(std::to_string(port.target) + "/" + port.protocol).object();
    json.member("HostPort", port.published ? std::to_string(port.published) : "");
    json.endObject().endList();
  }
  json.endObject();
  if (!service.asked.networks.empty())
    json.member("NetworkMode", networkName(service.asked.networks.front().target));
  // Of two members of one name the later counts.
  const rapidjson::Document more =
      base::parseJson(text(part(container, "Labels"), "io.drover.host-config"));
  if (more.IsObject()) {
    for (const auto& each : more.GetObject()) json.key(base::asText(each.name)).value(each.value);
  }
  // It is for whoever drives the service to start another one.
  json.object("RestartPolicy").member("Name", "no").endObject().endObject();
}

void writeNetworks(JsonWriter& json, const Service& service,
                   const std::function<std::string(const std::string&)>& networkName) {
  json.object("NetworkingConfig").object("EndpointsConfig");
  for (const ServiceNetwork& each : service.asked.networks) {
    // The engine supports aliases only on user-defined networks.
    if (nodeLocalNetwork(each.target)) {
      json.object(networkName(each.target)).endObject();
      continue;
    }
    std::vector<std::string> aliases = each.aliases;
    if (std::find(aliases.begin(), aliases.end(), service.asked.name) == aliases.end())
      aliases.insert(aliases.begin(), service.asked.name);
    json.object(networkName(each.target)).members("Aliases", aliases).endObject();
  }
  json.endObject().endObject();
}

}  // namespace

TemplateValues valuesOf(const Service& service, const Task& task, const TaskNode& node) {
  TemplateValues values;
  values.fields = {
      {".Service.ID", service.id},
      {".Service.Name", service.asked.name},
      {".Node.ID", node.id},
      {".Node.Hostname", node.name},
      {".Node.Platform.OS", node.os},
      {".Node.Platform.Architecture", node.architecture},
      {".Task.ID", task.id},
      {".Task.Name", nameOf(task, service.asked.name)},
      {".Task.Slot", task.slot ? std::to_string(task.slot) : node.id},
  };
  const rapidjson::Document spec = base::parseJson(service.spec);
  for (const auto& given : part(spec, "Labels").GetObject()) {
    if (given.value.IsString())
      values.serviceLabels.emplace(base::asText(given.name), base::asText(given.value));
  }
  return values;
}

TaskRequest requestOf(const Service& service, const Task& task, const TaskNode& node,
                      const std::function<std::string(const std::string&)>& networkName,
                      const std::string& logDriver) {
  const rapidjson::Document template_ = base::parseJson(service.templateOf(task.revision));
  const Value& container = part(template_, "ContainerSpec");
  Filler fill(valuesOf(service, task, node));
  JsonWriter json;
  json.object();
  writeConfig(json, container, service.asked, fill);
  writeLabels(json, container, service, task, node);
  json.object("ExposedPorts");
  for (const ServicePort& port : service.asked.ports)
    if (port.onHost) json.object(std::to_string(port.target) + "/" + port.protocol).endObject();
  json.endObject();
  writeHostConfig(json, template_, service, task, fill, networkName, base::parseJson(logDriver));
  writeNetworks(json, service, networkName);
  json.endObject();
  return {json.text(), std::string(text(container, "Image")), fill.fault()};
}

}  // namespace services
