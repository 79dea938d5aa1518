// Which specs are rejected, with the messages of swarm mode where it rejects them too.

#include "workloads/services/spec/spec.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include "base/duration.h"
#include "docker/image_reference.h"
#include "labels/protection_labels.h"
#include "workloads/services/spec/constraint.h"
#include "workloads/services/spec/rpc_error.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using base::text;
using rapidjson::Value;

constexpr size_t maxServiceName = 63;
constexpr int64_t leastMemory = 4 * 1024 * 1024, leastCpus = 1'000'000, leastTime = 1'000'000;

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
  if (base::child(resources, "SwapBytes").IsNumber() &&
      whole(part(resources, "Limits"), "MemoryBytes") == 0)
    return "memory swap provided, but no memory-limit was set";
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
  if (!isOnHostNetwork(spec)) return {};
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
    if (isGiven(own, key) && !base::parseDuration(text(own, key)))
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

}  // namespace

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

}  // namespace services
