#include "workloads/services/spec/spec.h"

#include <algorithm>

#include "base/hash.h"
#include "base/json.h"
#include "labels/problem.h"
#include "labels/protection_labels.h"
#include "labels/quantity.h"
#include "labels/routes.h"
#include "labels/stored_labels.h"
#include "labels/text.h"
#include "workloads/services/spec/constraint.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/scheduled_jobs.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task_files.h"

namespace services {
namespace {

using base::member;
using base::text;
using rapidjson::Value;

// A stored spec can have the label under an earlier key. The current key takes precedence.
std::string_view labelText(const Value& given, const char* key) {
  if (member(given, key)) return text(given, key);
  for (const auto& each : given.GetObject()) {
    if (labels::currentKey(base::asText(each.name)) == key)
      return text(given, each.name.GetString());
  }
  return {};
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

}  // namespace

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

Mode givenMode(const ServiceSpec& document) {
  Spec spec;
  readMode(document.json, spec);
  return spec.mode;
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
  applySchedule(document, spec);
  spec.hasVirtualIps = text(part(json, "EndpointSpec"), "Mode") != "dnsrr";
  each(part(json, "EndpointSpec"), "Ports",
       [&](const Value& port) { spec.ports.push_back(readPort(port)); });
  each(networksParent(json), "Networks", [&](const Value& network) {
    spec.networks.push_back(
        {std::string(text(network, "Target")), base::texts(network, "Aliases")});
  });
  // Servers often have the condition on-failure. A step may inherit the health check of one.
  const std::vector<std::string> check =
      base::texts(part(part(task, "ContainerSpec"), "Healthcheck"), "Test");
  const bool isServer = spec.restart.condition == RestartPolicy::Condition::onFailure &&
                        !check.empty() && check.front() != "NONE";
  spec.isStep = !isJob(spec.mode) && !isServer &&
                spec.restart.condition != RestartPolicy::Condition::any && spec.ports.empty() &&
                !labels::mayAskForRoutes(document.text());
  for (const DataVolume& volume : treesOf(part(task, "ContainerSpec")).data)
    spec.dataVolumes.push_back(volume.name);
  const Value& given = part(part(task, "ContainerSpec"), "Labels");
  const Value& own = part(json, "Labels");
  for (const Value* from : {&given, &own}) {
    for (const labels::Part& each : labels::parts(text(*from, "io.drover.depends-on"))) {
      if (!each.text.empty()) spec.dependsOn.emplace_back(each.text);
    }
  }
  spec.watch = labels::parseDuration(text(given, "io.drover.image.watch")).value_or(spec.watch);
  spec.canaries = labels::parseCount(text(given, "io.drover.update.canary")).value_or(0);
  spec.autoscale = readAutoscale(text(given, "io.drover.autoscale"));
  spec.keepsOld = labels::parseDuration(labelText(own, "io.drover.update.keep"));
  spec.progressDeadline = labels::parseDuration(text(given, "io.drover.update.deadline"))
                              .value_or(spec.progressDeadline);
  spec.progressDeadline =
      labels::parseDuration(text(own, "io.drover.update.deadline")).value_or(spec.progressDeadline);
  spec.rebalancesAfter = labels::parseDuration(text(own, "io.drover.rebalance.after"));
  spec.leastReplicas = labels::parseCount(text(own, "io.drover.scale.min")).value_or(UINT64_MAX);
  spec.madeOf = text(own, "io.drover.template");
  spec.protection =
      std::max(labels::protectionOf(json), labels::protectionOf(part(task, "ContainerSpec")));
  spec.cloneOf = text(own, "io.drover.clone-of");
  readAnsweredBy(labelText(own, "io.drover.route-to"), spec);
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

uint64_t constraintsHash(const Spec& spec) {
  std::string text;
  for (const auto* list : {&spec.constraints, &spec.platforms}) {
    for (const std::string& each : *list) text.append(each).append("\n");
  }
  return text.empty() ? 0 : base::hashOf(text);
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

bool isOnHostNetwork(const Spec& spec) {
  return std::ranges::any_of(spec.networks, [](const ServiceNetwork& each) {
    const std::optional<overlay::Network> local = nodeLocalNetwork(each.target);
    return local && local->name == "host";
  });
}

}  // namespace services
