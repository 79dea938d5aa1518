#include "services/spec/spec.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <utility>

#include "base/hash.h"
#include "base/json.h"
#include "docker/image_reference.h"
#include "labels/problem.h"
#include "labels/protection_labels.h"
#include "labels/quantity.h"
#include "labels/text.h"
#include "services/spec/constraint.h"
#include "services/spec/predefined_networks.h"
#include "services/spec/rpc_error.h"
#include "services/spec/spec_json.h"

namespace services {
namespace {

using base::member;
using base::text;
using rapidjson::Value;

constexpr size_t maxServiceName = 63;
constexpr int64_t leastMemory = 4 * 1024 * 1024, leastCpus = 1'000'000, leastTime = 1'000'000;

// A whole number that may be below 0; `otherwise` if there is none.
int64_t whole(const Value& object, const char* name, int64_t otherwise = 0) {
  const Value* found = member(object, name);
  return found && found->IsInt64() ? found->GetInt64() : otherwise;
}

double real(const Value& object, const char* name) {
  const Value* found = member(object, name);
  return found && found->IsNumber() ? found->GetDouble() : 0;
}

std::string_view textOrAlias(const Value& labels, const char* key, const char* alias) {
  return text(labels, member(labels, key) ? key : alias);
}

bool isGiven(const Value& object, const char* name) {
  const Value* found = member(object, name);
  return found && !found->IsNull();
}

nanoseconds least0(int64_t count) {
  return nanoseconds(std::max<int64_t>(count, 0));
}

UpdatePolicy readUpdate(const Value& spec, const char* name) {
  UpdatePolicy update;
  if (!isGiven(spec, name)) return update;
  const Value& given = part(spec, name);
  update.parallelism = base::number(given, "Parallelism");
  update.delay = least0(whole(given, "Delay"));
  if (int64_t monitor = whole(given, "Monitor"); monitor > 0) update.monitor = nanoseconds(monitor);
  std::string_view action = text(given, "FailureAction");
  if (action == "continue") update.onFailure = UpdatePolicy::OnFailure::goOn;
  if (action == "rollback") update.onFailure = UpdatePolicy::OnFailure::rollBack;
  update.maxFailureRatio = real(given, "MaxFailureRatio");
  update.startsFirst = text(given, "Order") == "start-first";
  return update;
}

RestartPolicy readRestart(const Value& task) {
  RestartPolicy restart;
  const Value& given = part(task, "RestartPolicy");
  std::string_view condition = text(given, "Condition");
  if (condition == "none") restart.condition = RestartPolicy::Condition::none;
  if (condition == "on-failure") restart.condition = RestartPolicy::Condition::onFailure;
  if (isGiven(given, "Delay")) restart.delay = least0(whole(given, "Delay"));
  restart.maxAttempts = base::number(given, "MaxAttempts");
  restart.window = least0(whole(given, "Window"));
  return restart;
}

void readMode(const Value& json, Spec& spec) {
  const Value& mode = part(json, "Mode");
  if (isGiven(mode, "Global")) spec.mode = Mode::global;
  if (isGiven(mode, "GlobalJob")) spec.mode = Mode::globalJob;
  if (isGiven(mode, "ReplicatedJob")) {
    spec.mode = Mode::replicatedJob;
    const Value& job = part(mode, "ReplicatedJob");
    uint64_t concurrent = std::max<uint64_t>(base::number(job, "MaxConcurrent"), 1);
    spec.concurrency = concurrent;
    spec.replicas =
        isGiven(job, "TotalCompletions") ? base::number(job, "TotalCompletions") : concurrent;
  }
  const Value& replicated = part(mode, "Replicated");
  if (isGiven(replicated, "Replicas")) spec.replicas = base::number(replicated, "Replicas");
}

std::optional<labels::Autoscale> readAutoscale(std::string_view label) {
  try {
    if (!label.empty()) return labels::parseAutoscale(label);
  } catch (const labels::BadValue&) {  // who made the service was told
  }
  return std::nullopt;
}

ServicePort readPort(const Value& json) {
  ServicePort port;
  auto number = [&](const char* name) {
    uint64_t found = base::number(json, name);
    return found > UINT16_MAX ? uint16_t{0} : static_cast<uint16_t>(found);
  };
  if (!text(json, "Protocol").empty()) port.protocol = text(json, "Protocol");
  port.target = number("TargetPort");
  port.published = number("PublishedPort");
  port.onHost = text(json, "PublishMode") == "host";
  return port;
}

// ---- what is refused

bool isName(std::string_view name) {
  auto isAlnum = [](char each) { return std::isalnum(static_cast<unsigned char>(each)) != 0; };
  return !name.empty() && isAlnum(name.front()) && isAlnum(name.back()) &&
         std::all_of(name.begin(), name.end(),
                     [&](char each) { return isAlnum(each) || each == '-' || each == '_'; });
}

std::string nameFault(std::string_view name) {
  if (name.size() > maxServiceName) return "name must be 63 characters or fewer";
  return name.empty() || isName(name) ? "" : "name must be valid as a DNS name component";
}

std::string resourcesFault(const Value& resources) {
  for (const char* name : {"Limits", "Reservations"}) {
    const Value& given = part(resources, name);
    int64_t cpus = whole(given, "NanoCPUs"), memory = whole(given, "MemoryBytes");
    if (cpus != 0 && cpus < leastCpus)
      return "invalid cpu value " + std::to_string(static_cast<double>(cpus) / 1e9) +
             ": Must be at least 0.001";
    if (memory != 0 && memory < leastMemory)
      return "invalid memory value " + std::to_string(memory) + ": Must be at least 4MiB";
  }
  return {};
}

std::string containerFault(const Value& container) {
  std::string image(text(container, "Image"));
  if (image.empty()) return "ContainerSpec: image reference must be provided";
  if (!docker::parseImageReference(image))
    return "ContainerSpec: \"" + image + "\" is not a valid repository/tag";
  std::set<std::string> targets;
  std::string fault;
  each(container, "Mounts", [&](const Value& mount) {
    std::string target(text(mount, "Target"));
    if (!targets.insert(target).second && fault.empty())
      fault = "ContainerSpec: duplicate mount point: " + target;
  });
  const Value& check = part(container, "Healthcheck");
  for (const char* name : {"Interval", "Timeout", "StartPeriod"}) {
    int64_t given = whole(check, name);
    if (given != 0 && given < leastTime && fault.empty())
      fault = std::string("ContainerSpec: ") + name +
              " in HealthConfig cannot be less than one millisecond";
  }
  for (const char* kind : {"Secrets", "Configs"}) {
    std::set<std::string> files;
    each(container, kind, [&](const Value& reference) {
      std::string target(text(part(reference, "File"), "Name"));
      bool isSecond = !target.empty() && !files.insert(target).second;
      if (isSecond && fault.empty())
        fault = std::string(kind == std::string_view("Secrets") ? "secret" : "config") +
                " references '" + std::string(text(reference, "SecretName")) +
                std::string(text(reference, "ConfigName")) + "' have a conflicting target: '" +
                target + "'";
    });
  }
  return fault;
}

std::string portsFault(const Value& endpoint) {
  std::set<std::pair<std::string, uint64_t>> published;
  std::string fault;
  bool isDnsrr = text(endpoint, "Mode") == "dnsrr";
  each(endpoint, "Ports", [&](const Value& json) {
    uint64_t number = base::number(json, "PublishedPort");
    ServicePort port = readPort(json);
    bool isKnown = port.protocol == "tcp" || port.protocol == "udp" || port.protocol == "sctp";
    if (!fault.empty()) return;
    if (isDnsrr && !port.onHost)
      fault = "EndpointSpec: port published with ingress mode can't be used with dnsrr mode";
    if (port.protocol == "sctp" && !port.onHost)
      fault = "EndpointSpec: SCTP ports cannot be published on every node, use mode=host";
    if (port.target == 0 || number > UINT16_MAX || !isKnown)
      fault =
          "EndpointSpec: a published port requires a TargetPort, and ports must be from 1 to 65535";
    if (number != 0 && !published.emplace(port.protocol, number).second)
      fault = "EndpointSpec: duplicate published ports provided";
  });
  return fault;
}

// Swarm mode accepts these specs, and then rejects every task.
std::string hostNetworkFault(const Spec& spec) {
  auto isHost = [](const ServiceNetwork& each) {
    std::optional<overlay::Network> local = nodeLocalNetwork(each.target);
    return local && local->name == "host";
  };
  if (std::none_of(spec.networks.begin(), spec.networks.end(), isHost)) return {};
  if (spec.networks.size() > 1) return "a service on the host network cannot join other networks";
  bool usesIngress = std::any_of(spec.ports.begin(), spec.ports.end(),
                                 [](const ServicePort& each) { return !each.onHost; });
  return usesIngress ? "a service on the host network cannot publish ports in ingress mode; its "
                       "tasks listen on their nodes' ports directly"
                     : "";
}

// Of the service's own labels.
std::string labelsFault(const Value& own, const Spec& spec) {
  for (const char* key : {"io.drover.update.keep", "io.drover.upgrade.keep",
                          "io.drover.update.deadline", "io.drover.rebalance.after"}) {
    if (isGiven(own, key) && !labels::parseDuration(text(own, key)))
      return std::string("label ") + key + " must be a duration, such as 5m or 24h";
  }
  if (spec.leastReplicas == UINT64_MAX && isGiven(own, "io.drover.scale.min"))
    return "label io.drover.scale.min must be a number of tasks";
  bool canMove = spec.mode == Mode::replicated && spec.spreadOver.empty() &&
                 spec.restart.condition == RestartPolicy::Condition::any;
  if (spec.rebalancesAfter && !canMove)
    return "label io.drover.rebalance.after needs a replicated service with restart condition any "
           "and no placement preferences";
  return {};
}

std::string updateFault(const Value& spec, Mode mode) {
  if (isJob(mode) && isGiven(spec, "UpdateConfig"))
    return "update config may not be set for services in ReplicatedJob or GlobalJob mode";
  for (const char* name : {"UpdateConfig", "RollbackConfig"}) {
    const Value& given = part(spec, name);
    double ratio = real(given, "MaxFailureRatio");
    std::string_view action = text(given, "FailureAction"), order = text(given, "Order");
    bool rollsBack = action == "rollback" && name == std::string_view("UpdateConfig");
    if (whole(given, "Delay") < 0 || whole(given, "Monitor") < 0)
      return "TaskSpec: update-delay cannot be negative";
    if (ratio < 0 || ratio > 1)
      return "TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1";
    if (!action.empty() && action != "pause" && action != "continue" && !rollsBack)
      return "unrecognized update failure action " + std::string(action);
    if (!order.empty() && order != "stop-first" && order != "start-first")
      return "unrecognized update order " + std::string(order);
  }
  return {};
}

// ---- what is filled in

using Allocator = rapidjson::Document::AllocatorType;

void fill(Value& object, const char* name, Value value, Allocator& memory) {
  const Value* found = member(object, name);
  bool isEmpty = found && found->IsString() && found->GetStringLength() == 0;
  if (found && !isEmpty && !found->IsNull()) return;
  if (found) object.RemoveMember(name);
  object.AddMember(rapidjson::StringRef(name), value, memory);
}

// An object is made if there is none.
Value& childOf(Value& object, const char* name, Allocator& memory) {
  const Value* found = member(object, name);
  if (!found) object.AddMember(rapidjson::StringRef(name), Value(rapidjson::kObjectType), memory);
  if (found && !found->IsObject()) object[name].SetObject();
  return object[name];
}

// Clients dereference these members without a check, because swarm mode always returns them.
void fillMode(Value& spec, Allocator& memory) {
  Value& mode = childOf(spec, "Mode", memory);
  if (isGiven(mode, "Global") || isGiven(mode, "GlobalJob")) return;
  if (isGiven(mode, "ReplicatedJob")) {
    Value& job = childOf(mode, "ReplicatedJob", memory);
    fill(job, "MaxConcurrent", Value(1), memory);
    fill(job, "TotalCompletions", Value(job["MaxConcurrent"], memory), memory);
  } else {
    fill(childOf(mode, "Replicated", memory), "Replicas", Value(1), memory);
  }
}

void fillUpdate(Value& update, Allocator& memory) {
  fill(update, "FailureAction", Value("pause"), memory);
  fill(update, "MaxFailureRatio", Value(0), memory);
  fill(update, "Order", Value("stop-first"), memory);
}

void fillEndpoint(Value& endpoint, Allocator& memory) {
  fill(endpoint, "Mode", Value("vip"), memory);
  if (!member(endpoint, "Ports") || !endpoint["Ports"].IsArray()) return;
  for (Value& port : endpoint["Ports"].GetArray()) {
    if (port.IsObject()) fill(port, "PublishMode", Value("ingress"), memory);
  }
}

bool isNothing(const Value& json) {
  return json.IsNull() || (json.IsString() && json.GetStringLength() == 0) ||
         (json.IsArray() && json.Empty()) || (json.IsObject() && json.ObjectEmpty()) ||
         (json.IsNumber() && json.GetDouble() == 0);
}

// The same text for what means the same: members in order, and none that say nothing.
void writeCanonical(base::JsonWriter& writer, const Value& json) {
  if (json.IsArray()) {
    writer.list();
    for (const Value& each : json.GetArray()) writeCanonical(writer, each);
    writer.endList();
    return;
  }
  if (!json.IsObject()) {
    writer.value(json);
    return;
  }
  std::vector<std::pair<std::string_view, const Value*>> members;
  for (const auto& each : json.GetObject()) {
    if (!isNothing(each.value)) members.emplace_back(base::asText(each.name), &each.value);
  }
  std::sort(members.begin(), members.end(),
            [](const auto& one, const auto& other) { return one.first < other.first; });
  writer.object();
  for (const auto& [name, value] : members) {
    writer.key(name);
    writeCanonical(writer, *value);
  }
  writer.endObject();
}

}  // namespace

// "web-2", or "web-2=10%". What is neither is nobody's name.
void readAnsweredBy(std::string_view value, Spec& spec) {
  size_t equals = value.rfind('=');
  spec.answeredBy = value;
  if (equals == value.npos || !value.ends_with('%')) return;
  std::optional<uint64_t> share =
      labels::parseCount(value.substr(equals + 1, value.size() - equals - 2));
  if (!share || *share > 100) return;
  spec.answeredBy = value.substr(0, equals);
  spec.answeredShare = static_cast<uint32_t>(*share);
}

Spec readSpec(const ServiceSpec& document) {
  const Value& json = document.json;
  const Value& task = part(json, "TaskTemplate");
  Spec spec;
  spec.name = text(json, "Name");
  readMode(json, spec);
  spec.update = readUpdate(json, "UpdateConfig");
  spec.rollback = readUpdate(json, "RollbackConfig");
  spec.restart = readRestart(task);
  spec.hasVirtualIps = text(part(json, "EndpointSpec"), "Mode") != "dnsrr";
  each(part(json, "EndpointSpec"), "Ports",
       [&](const Value& port) { spec.ports.push_back(readPort(port)); });
  each(networksParent(json), "Networks", [&](const Value& network) {
    spec.networks.push_back(
        {std::string(text(network, "Target")), base::texts(network, "Aliases")});
  });
  const Value& given = part(part(task, "ContainerSpec"), "Labels");
  for (const labels::Part& each : labels::parts(text(given, "io.drover.depends-on"))) {
    if (!each.text.empty()) spec.dependsOn.emplace_back(each.text);
  }
  spec.watch = labels::parseDuration(text(given, "io.drover.image.watch")).value_or(spec.watch);
  spec.canaries = labels::parseCount(text(given, "io.drover.update.canary")).value_or(0);
  spec.autoscale = readAutoscale(text(given, "io.drover.autoscale"));
  const Value& own = part(json, "Labels");
  spec.keepsOld =
      labels::parseDuration(textOrAlias(own, "io.drover.update.keep", "io.drover.upgrade.keep"));
  spec.progressDeadline =
      labels::parseDuration(text(own, "io.drover.update.deadline")).value_or(spec.progressDeadline);
  spec.rebalancesAfter = labels::parseDuration(text(own, "io.drover.rebalance.after"));
  spec.leastReplicas = labels::parseCount(text(own, "io.drover.scale.min")).value_or(UINT64_MAX);
  spec.madeOf = text(own, "io.drover.template");
  spec.protection =
      std::max(labels::protectionOf(json), labels::protectionOf(part(task, "ContainerSpec")));
  spec.cloneOf = text(own, "io.drover.clone-of");
  readAnsweredBy(textOrAlias(own, "io.drover.route-to", "io.drover.answered-by"), spec);
  const Value& placement = part(task, "Placement");
  spec.constraints = base::texts(placement, "Constraints");
  spec.maxPerNode = base::number(placement, "MaxReplicas");
  each(placement, "Platforms", [&](const Value& platform) {
    std::string_view os = text(platform, "OS");
    spec.platforms.push_back(
        std::string(os.empty() ? "linux" : os).append("/").append(text(platform, "Architecture")));
  });
  each(placement, "Preferences", [&](const Value& preference) {
    std::string_view over = text(part(preference, "Spread"), "SpreadDescriptor");
    if (!over.empty()) spec.spreadOver.emplace_back(over);
  });
  const Value& reserved = part(part(task, "Resources"), "Reservations");
  spec.reserve.nanoCpus = base::number(reserved, "NanoCPUs");
  spec.reserve.memory = base::number(reserved, "MemoryBytes");
  each(reserved, "GenericResources", [&](const Value& resource) {
    const Value& discrete = part(resource, "DiscreteResourceSpec");
    if (!text(discrete, "Kind").empty())
      spec.reserve.generic[std::string(text(discrete, "Kind"))] =
          std::min(base::number(discrete, "Value"), labels::Resources::all);
  });
  return spec;
}

std::vector<std::string> warningsOf(const Spec& spec) {
  auto isOnHost = [](const ServicePort& each) { return each.onHost; };
  std::vector<std::string> warnings;
  if (spec.update.startsFirst && std::any_of(spec.ports.begin(), spec.ports.end(), isOnHost))
    warnings.emplace_back(
        "tasks are updated stop-first, since two of them cannot share a host-mode port");
  for (const std::string& each : spec.spreadOver) {
    if (spreadLabel(each).empty())
      warnings.push_back("the placement preference spread=" + each +
                         " has no effect; use node.labels.KEY or engine.labels.KEY");
  }
  return warnings;
}

// dockerd itself finds the errors without a gRPC code, before it asks its managers.
base::Status validate(const ServiceSpec& document) {
  const Value& json = document.json;
  if (!json.IsObject()) return rpcError(400, "InvalidArgument", "invalid JSON");
  const Value& task = part(json, "TaskTemplate");
  Spec spec = readSpec(document);
  std::string_view runtime = text(task, "Runtime");
  if (!isGiven(task, "ContainerSpec") || (!runtime.empty() && runtime != "container"))
    return {400, "mismatched Runtime and *Spec fields"};
  const Value& mode = part(json, "Mode");
  int modes = 0;
  for (const char* name : {"Replicated", "Global", "ReplicatedJob", "GlobalJob"})
    modes += isGiven(mode, name);
  if (modes > 1) return {400, "must specify only one service mode"};
  std::string fault = nameFault(spec.name);
  if (fault.empty()) fault = labels::protectionFault(json);
  if (fault.empty()) fault = labelsFault(part(json, "Labels"), spec);
  if (fault.empty()) fault = resourcesFault(part(task, "Resources"));
  if (fault.empty()) fault = containerFault(part(task, "ContainerSpec"));
  if (fault.empty()) fault = updateFault(json, spec.mode);
  if (fault.empty()) fault = portsFault(part(json, "EndpointSpec"));
  if (fault.empty()) fault = hostNetworkFault(spec);
  if (!fault.empty()) return rpcError(400, "InvalidArgument", fault);
  for (const std::string& constraint : spec.constraints) {
    fault = readConstraint(constraint).fault;
    if (!fault.empty())
      return rpcError(400, fault.starts_with("constraint expected") ? "Unknown" : "InvalidArgument",
                      fault);
  }
  return {};
}

ServiceSpec normalizedSpec(ServiceSpec spec) {
  rapidjson::Document& json = spec.json;
  if (!json.IsObject()) return ServiceSpec("{}");
  Allocator& memory = json.GetAllocator();
  fill(json, "Labels", Value(rapidjson::kObjectType), memory);
  Value& task = childOf(json, "TaskTemplate", memory);
  fill(childOf(task, "ContainerSpec", memory), "Isolation", Value("default"), memory);
  fill(task, "ForceUpdate", Value(0), memory);
  fill(task, "Runtime", Value("container"), memory);
  fillMode(json, memory);
  for (const char* name : {"UpdateConfig", "RollbackConfig"}) {
    if (isGiven(json, name)) fillUpdate(json[name], memory);
  }
  if (isGiven(task, "RestartPolicy")) fill(task["RestartPolicy"], "MaxAttempts", Value(0), memory);
  if (isGiven(json, "EndpointSpec")) fillEndpoint(json["EndpointSpec"], memory);
  return spec;
}

ServiceSpec specWithMode(ServiceSpec spec) {
  rapidjson::Document& json = spec.json;
  if (!json.IsObject()) return ServiceSpec("{}");
  fillMode(json, json.GetAllocator());
  return spec;
}

ServiceSpec specWithDefaults(ServiceSpec spec) {
  rapidjson::Document& json = spec.json;
  if (!json.IsObject()) return ServiceSpec("{}");
  Allocator& memory = json.GetAllocator();
  Value& task = childOf(json, "TaskTemplate", memory);
  Value& container = childOf(task, "ContainerSpec", memory);
  fill(container, "StopGracePeriod", Value(int64_t{10'000'000'000}), memory);
  fill(container, "DNSConfig", Value(rapidjson::kObjectType), memory);
  fill(task, "Resources", Value(rapidjson::kObjectType), memory);
  Value& restart = childOf(task, "RestartPolicy", memory);
  fill(restart, "Condition", Value("any"), memory);
  fill(restart, "Delay", Value(int64_t{5'000'000'000}), memory);
  fill(restart, "MaxAttempts", Value(0), memory);
  childOf(task, "Placement", memory);
  for (const char* name : {"UpdateConfig", "RollbackConfig"}) {
    Value& update = childOf(json, name, memory);
    fill(update, "Parallelism", Value(1), memory);
    if (whole(update, "Monitor") == 0) update.RemoveMember("Monitor");
    fill(update, "Monitor", Value(int64_t{5'000'000'000}), memory);
    fillUpdate(update, memory);
  }
  fillEndpoint(childOf(json, "EndpointSpec", memory), memory);
  return spec;
}

std::string revisionOf(const ServiceSpec& spec) {
  // Clients read specs with defaults and write them back so.
  rapidjson::Document json = specWithDefaults(spec).json;
  base::JsonWriter writer;
  writer.object();
  if (Value* task = const_cast<Value*>(member(json, "TaskTemplate")); task && task->IsObject()) {
    // Where a task may be is another question than what it is; how it is restarted, too.
    for (const char* name : {"Placement", "RestartPolicy"}) {
      if (task->HasMember(name)) task->RemoveMember(name);
    }
    if (&networksParent(json) != task) {
      task->RemoveMember("Networks");
      task->AddMember("Networks", json["Networks"], json.GetAllocator());
    }
    writer.key("TaskTemplate");
    writeCanonical(writer, *task);
  }
  // Ports that every node answers are no matter of the tasks.
  writer.list("HostPorts");
  each(part(json, "EndpointSpec"), "Ports", [&](const Value& port) {
    if (readPort(port).onHost) writeCanonical(writer, port);
  });
  writer.endList().endObject();
  uint64_t hash = base::hashOf(writer.text());
  std::array<char, 17> digits{};
  std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(hash));
  return digits.data();
}

}  // namespace services
