#include "operations/monitoring/running_container.h"

#include "base/json.h"
#include "docker/internal_objects.h"
#include "workloads/services/spec/task.h"

namespace monitoring {
namespace {

double cpuLimitOf(const rapidjson::Value& hostConfig) {
  constexpr uint64_t defaultPeriod = 100'000;  // microseconds
  if (const uint64_t nanoCpus = base::number(hostConfig, "NanoCpus"))
    return static_cast<double>(nanoCpus) / 1e9;
  const uint64_t period = base::number(hostConfig, "CpuPeriod");
  return static_cast<double>(base::number(hostConfig, "CpuQuota")) /
         static_cast<double>(period ? period : defaultPeriod);
}

}  // namespace

RunningContainer fromLabels(const catalog::LabelList& labels) {
  constexpr size_t maxName = 256;  // bytes; any client can set these labels
  auto valueOf = [&labels](std::string_view key) {
    const std::string* value = catalog::findLabel(labels, key);
    return value && value->size() <= maxName ? *value : std::string();
  };
  RunningContainer container;
  container.identity.service = valueOf(services::label::serviceName);
  container.identity.stack = valueOf("com.docker.stack.namespace");
  if (container.identity.stack.empty())
    container.identity.stack = valueOf("com.docker.compose.project");
  container.metrics = labels::parseMetricsEndpoint(valueOf(labels::metricsLabel));
  return container;
}

std::optional<RunningContainer> parseRunningContainer(std::string_view inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const auto pid = static_cast<int64_t>(base::number(base::child(json, "State"), "Pid"));
  std::string_view name = base::text(json, "Name");
  if (pid <= 0 || docker::isInternalName(name)) return std::nullopt;
  name.remove_prefix(name.starts_with('/'));

  const auto labels = base::textMap(base::child(json, "Config"), "Labels");
  RunningContainer container = fromLabels({labels.begin(), labels.end()});
  const rapidjson::Value& hostConfig = base::child(json, "HostConfig");
  const std::string_view network = base::text(hostConfig, "NetworkMode");
  container.pid = pid;
  container.hasOwnNetwork = network != "host" && !network.starts_with("container:");
  container.identity.id = base::text(json, "Id");
  container.identity.name = name;
  container.identity.cpuLimit = cpuLimitOf(hostConfig);
  container.identity.memoryLimit = static_cast<double>(base::number(hostConfig, "Memory"));
  return container;
}

}  // namespace monitoring
