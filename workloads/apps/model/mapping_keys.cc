// The keys of a Compose file that need no more than a new name, and how keys are read.

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/api_error.h"
#include "base/duration.h"
#include "workloads/apps/model/mapping_parts.h"

namespace apps {
namespace {

using KeyForm = KeyMapping::Form;

// Where two keys have one member, the first is exported, and the last that is set counts.
constexpr KeyMapping specKeyTable[] = {
    {"image", "TaskTemplate.ContainerSpec.Image", KeyForm::text},
    {"entrypoint", "TaskTemplate.ContainerSpec.Command", KeyForm::texts},
    {"command", "TaskTemplate.ContainerSpec.Args", KeyForm::texts},
    {"hostname", "TaskTemplate.ContainerSpec.Hostname", KeyForm::text},
    {"working_dir", "TaskTemplate.ContainerSpec.Dir", KeyForm::text},
    {"user", "TaskTemplate.ContainerSpec.User", KeyForm::text},
    {"group_add", "TaskTemplate.ContainerSpec.Groups", KeyForm::texts},
    {"init", "TaskTemplate.ContainerSpec.Init", KeyForm::boolean},
    {"tty", "TaskTemplate.ContainerSpec.TTY", KeyForm::flag},
    {"stdin_open", "TaskTemplate.ContainerSpec.OpenStdin", KeyForm::flag},
    {"read_only", "TaskTemplate.ContainerSpec.ReadOnly", KeyForm::flag},
    {"stop_signal", "TaskTemplate.ContainerSpec.StopSignal", KeyForm::text},
    {"stop_grace_period", "TaskTemplate.ContainerSpec.StopGracePeriod", KeyForm::delay},
    {"isolation", "TaskTemplate.ContainerSpec.Isolation", KeyForm::text},
    {"oom_score_adj", "TaskTemplate.ContainerSpec.OomScoreAdj", KeyForm::number},
    {"sysctls", "TaskTemplate.ContainerSpec.Sysctls", KeyForm::textMap},
    {"cap_add", "TaskTemplate.ContainerSpec.CapabilityAdd", KeyForm::texts},
    {"cap_drop", "TaskTemplate.ContainerSpec.CapabilityDrop", KeyForm::texts},
    {"dns", "TaskTemplate.ContainerSpec.DNSConfig.Nameservers", KeyForm::texts},
    {"dns_search", "TaskTemplate.ContainerSpec.DNSConfig.Search", KeyForm::texts},
    {"dns_opt", "TaskTemplate.ContainerSpec.DNSConfig.Options", KeyForm::texts},
    {"healthcheck.test", "TaskTemplate.ContainerSpec.Healthcheck.Test", KeyForm::texts},
    {"healthcheck.interval", "TaskTemplate.ContainerSpec.Healthcheck.Interval", KeyForm::duration},
    {"healthcheck.timeout", "TaskTemplate.ContainerSpec.Healthcheck.Timeout", KeyForm::duration},
    {"healthcheck.retries", "TaskTemplate.ContainerSpec.Healthcheck.Retries", KeyForm::number},
    {"healthcheck.start_period", "TaskTemplate.ContainerSpec.Healthcheck.StartPeriod",
     KeyForm::duration},
    {"healthcheck.start_interval", "TaskTemplate.ContainerSpec.Healthcheck.StartInterval",
     KeyForm::duration},
    {"logging.driver", "TaskTemplate.LogDriver.Name", KeyForm::text},
    {"logging.options", "TaskTemplate.LogDriver.Options", KeyForm::textMap},
    {"deploy.endpoint_mode", "EndpointSpec.Mode", KeyForm::text},
    {"deploy.resources.limits.cpus", "TaskTemplate.Resources.Limits.NanoCPUs", KeyForm::cpus},
    {"deploy.resources.limits.memory", "TaskTemplate.Resources.Limits.MemoryBytes",
     KeyForm::number},
    {"deploy.resources.limits.pids", "TaskTemplate.Resources.Limits.Pids", KeyForm::number},
    {"deploy.resources.reservations.cpus", "TaskTemplate.Resources.Reservations.NanoCPUs",
     KeyForm::cpus},
    {"deploy.resources.reservations.memory", "TaskTemplate.Resources.Reservations.MemoryBytes",
     KeyForm::number},
    {"cpus", "TaskTemplate.Resources.Limits.NanoCPUs", KeyForm::cpus},
    {"mem_limit", "TaskTemplate.Resources.Limits.MemoryBytes", KeyForm::number},
    {"pids_limit", "TaskTemplate.Resources.Limits.Pids", KeyForm::number},
    {"mem_reservation", "TaskTemplate.Resources.Reservations.MemoryBytes", KeyForm::number},
    {"deploy.restart_policy.condition", "TaskTemplate.RestartPolicy.Condition", KeyForm::text},
    {"deploy.restart_policy.delay", "TaskTemplate.RestartPolicy.Delay", KeyForm::delay},
    {"deploy.restart_policy.max_attempts", "TaskTemplate.RestartPolicy.MaxAttempts",
     KeyForm::number},
    {"deploy.restart_policy.window", "TaskTemplate.RestartPolicy.Window", KeyForm::delay},
    {"deploy.placement.constraints", "TaskTemplate.Placement.Constraints", KeyForm::texts},
    {"deploy.placement.max_replicas_per_node", "TaskTemplate.Placement.MaxReplicas",
     KeyForm::number},
    {"deploy.update_config.parallelism", "UpdateConfig.Parallelism", KeyForm::count},
    {"deploy.update_config.delay", "UpdateConfig.Delay", KeyForm::duration},
    {"deploy.update_config.failure_action", "UpdateConfig.FailureAction", KeyForm::text},
    {"deploy.update_config.monitor", "UpdateConfig.Monitor", KeyForm::duration},
    {"deploy.update_config.max_failure_ratio", "UpdateConfig.MaxFailureRatio", KeyForm::fraction},
    {"deploy.update_config.order", "UpdateConfig.Order", KeyForm::text},
    {"deploy.rollback_config.parallelism", "RollbackConfig.Parallelism", KeyForm::count},
    {"deploy.rollback_config.delay", "RollbackConfig.Delay", KeyForm::duration},
    {"deploy.rollback_config.failure_action", "RollbackConfig.FailureAction", KeyForm::text},
    {"deploy.rollback_config.monitor", "RollbackConfig.Monitor", KeyForm::duration},
    {"deploy.rollback_config.max_failure_ratio", "RollbackConfig.MaxFailureRatio",
     KeyForm::fraction},
    {"deploy.rollback_config.order", "RollbackConfig.Order", KeyForm::text}};

constexpr KeyMapping hostConfigKeyTable[] = {
    {"annotations", "Annotations", KeyForm::textMap},
    {"cgroup", "CgroupnsMode", KeyForm::text},
    {"cgroup_parent", "CgroupParent", KeyForm::text},
    {"cpu_period", "CpuPeriod", KeyForm::number},
    {"cpu_quota", "CpuQuota", KeyForm::number},
    {"cpu_shares", "CpuShares", KeyForm::number},
    {"cpuset", "CpusetCpus", KeyForm::text},
    {"device_cgroup_rules", "DeviceCgroupRules", KeyForm::texts},
    {"ipc", "IpcMode", KeyForm::text},
    {"mem_swappiness", "MemorySwappiness", KeyForm::number},
    {"memswap_limit", "MemorySwap", KeyForm::number},
    {"oom_kill_disable", "OomKillDisable", KeyForm::flag},
    {"pid", "PidMode", KeyForm::text},
    {"privileged", "Privileged", KeyForm::flag},
    {"runtime", "Runtime", KeyForm::text},
    {"security_opt", "SecurityOpt", KeyForm::texts},
    {"shm_size", "ShmSize", KeyForm::number},
    {"storage_opt", "StorageOpt", KeyForm::textMap},
    {"userns_mode", "UsernsMode", KeyForm::text},
    {"uts", "UTSMode", KeyForm::text}};

constexpr KeyMapping networkKeyTable[] = {{"driver_opts", "Options", KeyForm::textMap},
                                          {"internal", "Internal", KeyForm::flag},
                                          {"attachable", "Attachable", KeyForm::flag},
                                          {"enable_ipv4", "EnableIPv4", KeyForm::boolean},
                                          {"enable_ipv6", "EnableIPv6", KeyForm::flag}};

constexpr KeyMapping mountKeyTable[] = {
    {"type", "Type", KeyForm::text},
    {"source", "Source", KeyForm::text},
    {"target", "Target", KeyForm::text},
    {"read_only", "ReadOnly", KeyForm::flag},
    {"consistency", "Consistency", KeyForm::text},
    {"bind.propagation", "BindOptions.Propagation", KeyForm::text},
    {"volume.nocopy", "VolumeOptions.NoCopy", KeyForm::flag},
    {"volume.subpath", "VolumeOptions.Subpath", KeyForm::text},
    {"tmpfs.size", "TmpfsOptions.SizeBytes", KeyForm::number},
    {"tmpfs.mode", "TmpfsOptions.Mode", KeyForm::number},
    {"image.subpath", "ImageOptions.Subpath", KeyForm::text}};

constexpr KeyMapping volumeKeyTable[] = {
    {"driver", "VolumeOptions.DriverConfig.Name", KeyForm::text},
    {"driver_opts", "VolumeOptions.DriverConfig.Options", KeyForm::textMap}};

template <class Number>
std::optional<Number> numberIn(const std::string& digits) {
  Number value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return value;
}

}  // namespace

std::span<const KeyMapping> specKeys() {
  return specKeyTable;
}

std::span<const KeyMapping> hostConfigKeys() {
  return hostConfigKeyTable;
}

std::span<const KeyMapping> networkKeys() {
  return networkKeyTable;
}

std::span<const KeyMapping> mountKeys() {
  return mountKeyTable;
}

std::span<const KeyMapping> volumeKeys() {
  return volumeKeyTable;
}

const Json& Section::take(std::string_view key) {
  taken_.emplace(key);
  return at(json_, key);
}

int64_t Section::number(std::string_view key) {
  if (take(key).IsNull()) return 0;
  const std::optional<int64_t> value = numberIn<int64_t>(text(key));
  if (!value) refuse(std::string(key) + " must be one whole number");
  return *value;
}

void Section::copy(std::span<const KeyMapping> keys, JsonEdit& to) {
  constexpr double mostCpus = 1e6;
  for (const auto& [key, member, form] : keys) {
    const Json& value = take(key);
    if (value.IsNull()) continue;
    if (form == KeyForm::text) {
      if (!text(key).empty()) to.setText(member, text(key));
    } else if (form == KeyForm::texts) {
      for (const Json& each : base::elements(value)) to.append(member, textValue(plainText(each)));
    } else if (form == KeyForm::textMap) {
      to.setLabels(member, textMembers(value));
    } else if (form == KeyForm::flag || form == KeyForm::boolean) {
      if (value.IsTrue() || form == KeyForm::boolean) to.setFlag(member, value.IsTrue());
    } else if (form == KeyForm::number || form == KeyForm::count) {
      if (number(key) != 0 || form == KeyForm::count) to.setNumber(member, number(key));
    } else if (form == KeyForm::duration || form == KeyForm::delay) {
      const auto time = base::parseDuration(text(key));
      if (!time) refuse(std::string(key) + " must be a duration, such as 10s");
      if (time->count() != 0 || form == KeyForm::delay)
        to.setNumber(member, std::chrono::nanoseconds(*time).count());
    } else {
      const double amount = numberIn<double>(text(key)).value_or(-1);
      if (!(amount >= 0 && amount < mostCpus)) refuse(std::string(key) + " must be a number");
      // Some versions of Compose write the rounding errors of a 32-bit float.
      const int64_t millionths = std::llround(amount * 1e6);
      if (millionths == 0) continue;
      to.set(member, form == KeyForm::cpus ? Json(millionths * 1000)
                                           : Json(static_cast<double>(millionths) / 1e6));
    }
  }
}

void Section::refuse(const std::string& why) const {
  throw base::ApiError(400, name_ + ": " + why);
}

void Section::finish(const Json& json, const std::string& prefix) const {
  for (const auto& [name, value] : membersOf(json)) {
    const std::string key = prefix + name;
    if (taken_.contains(key) || value->IsNull() || name.starts_with("x-")) continue;
    const auto next = taken_.lower_bound(key + ".");
    if (value->IsObject() &&
        (value->ObjectEmpty() || (next != taken_.end() && next->starts_with(key + ".")))) {
      finish(*value, key + ".");
    } else {
      refuse(key + " is not supported in a stack; remove it, or use \"docker compose up\"");
    }
  }
}

}  // namespace apps
