#include "labels/decode.h"

#include "labels/bounds.h"
#include "labels/cron.h"
#include "labels/keys.h"
#include "labels/request.h"
#include "labels/routes.h"
#include "labels/storage_labels.h"
#include "labels/text.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace labels {
namespace {

constexpr std::string_view droverPrefix = "io.drover.";
constexpr std::string_view rancherScheduling = "io.rancher.scheduler.";
constexpr std::string_view ofServices = "io.drover.service.";  // what droverd notes on tasks
constexpr size_t maxValue = 64 * 1024;                         // bytes of a value that is for us
constexpr const char* replaceLabel = "com.docker.compose.replace";
constexpr const char* taskLabel = "com.docker.swarm.task.id";

class Decoder {
 public:
  explicit Decoder(Decoded& result) : result_(result) {}

  void checkUnknownLabels() {
    for (const auto& label : result_.policy.labels) {
      if (!findKey(label.first, Where::containerLabel)) checkUnknown(label.first);
    }
  }

  void readLabels() {
    // In the table's order, so that the outcome does not depend on how labels are sorted.
    std::vector<std::pair<const Key*, const Labels::value_type*>> known;
    for (const auto& label : result_.policy.labels) {
      if (const Key* key = findKey(label.first, Where::containerLabel))
        known.emplace_back(key, &label);
    }
    std::stable_sort(known.begin(), known.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    for (const auto& [key, label] : known) read(*key, label->first, label->second);
    checkStorage();
    checkCron();
  }

  void readEnvironment(const std::vector<std::string>& env) {
    for (size_t i = 0; i < env.size(); i++) {
      const Key* key = findKey(env[i], Where::environment);
      if (!key) continue;
      result_.envTaken.push_back(i);
      std::string_view name = key->name.substr(0, key->name.size() - 1);
      read(*key, name, std::string_view(env[i]).substr(key->name.size()));
    }
  }

  // `hasOwn`: the request has one of Docker's.
  void compareHealthchecks(bool hasOwn) {
    const HealthCheck& check = result_.policy.health;
    if (check.kind != HealthCheck::Kind::none && hasOwn && !result_.problem)
      result_.problem = Problem{
          "io.drover.health", 0,
          "the container has its own health check (--health-cmd); use only one of the two", ""};
    if (check.kind == HealthCheck::Kind::none && check != HealthCheck())
      result_.warnings.emplace_back(
          "io.drover.health: has no effect without io.drover.health.http or io.drover.health.tcp");
  }

  void compareFence(const std::string& restartPolicy) {
    auto fence = result_.policy.labels.find("io.drover.fence");
    bool isStrict = fence != result_.policy.labels.end() && fence->second == "strict";
    // With failover, droverd applies the restart policy itself.
    if (isStrict && !failsOver_ && !restartPolicy.empty() && restartPolicy != "no")
      result_.warnings.emplace_back(
          "io.drover.fence: with a restart policy, a rebooted host starts the container even if it "
          "has been rescheduled; use --restart no");
  }

  void compareMounts(const docker::CreateRequest& request) {
    const Policy& policy = result_.policy;
    if (result_.problem) return;
    const bool selectsPaths = policy.labels.contains(snapshotPathsLabel);
    if (selectsPaths || policy.labels.contains(snapshotExcludeLabel))
      result_.problem = problemOfSelection(policy, request.mountTargets(), result_.warnings);
    const Labels storage = storageLabelsOf(policy.labels);
    if (storage.empty() || result_.problem || selectsPaths || policy.labels.contains(dumpLabel))
      return;
    const std::string& label = storage.begin()->first;
    if (policy.volumes.empty())
      result_.warnings.push_back(label +
                                 ": has no effect, because the container mounts no named volume");
    if (!policy.binds.empty())
      result_.warnings.push_back(label + ": covers only named volumes, not bind mounts such as " +
                                 shown(policy.binds.front()) + "; select those with " +
                                 snapshotPathsLabel);
  }

  // Who goes by them reads them again, of the container's spec.
  void checkRoutes(const docker::CreateRequest& request) {
    if (result_.problem) return;
    try {
      Routes routes = routesOf(routeSource(request, {}));
      std::move(routes.warnings.begin(), routes.warnings.end(),
                std::back_inserter(result_.warnings));
      result_.routes = std::move(routes);
    } catch (const Problem& problem) {
      result_.problem = problem;
    }
  }

 private:
  // The labels of a task are checked together with those of its service.
  void checkCron() {
    if (result_.problem || result_.policy.isTask) return;
    Labels own = result_.policy.labels;
    if (std::erase_if(
            own, [](const auto& each) { return each.first.starts_with(swarmCronjobPrefix); }) > 0)
      result_.warnings.emplace_back("swarm.cronjob.*: has an effect only on a service");
    const CronJobs cron = cronJobsOf(own);
    result_.problem = cron.problem;
    if (cron.ofService())
      result_.problem = Problem{std::string(cronPrefix) + "command", 0,
                                "is missing; only a job service runs without a command", ""};
  }

  void checkStorage() {
    if (result_.problem) return;
    DecodedStorage storage = decodeContainerStorage(result_.policy);
    result_.problem = std::move(storage.problem);
    std::ranges::move(storage.warnings, std::back_inserter(result_.warnings));
    failsOver_ = storage.policy.failsOver();
  }

  void read(const Key& key, std::string_view name, std::string_view value) {
    if (result_.problem) return;
    if (value.size() > maxValue) {
      result_.problem = Problem{std::string(name), 0, "is longer than 64 KiB", ""};
      return;
    }
    std::vector<std::string> warnings;
    Reading reading{value, result_.policy, budget_, result_.policy.identity, warnings};
    try {
      key.read(reading);
    } catch (const BadValue& bad) {
      result_.problem =
          Problem{std::string(name), characterAt(value, bad.at), bad.what, bad.nearest};
    }
    for (const std::string& each : warnings)
      result_.warnings.push_back(std::string(name) + ": " + each);
  }

  // Labels of others are not ours to judge.
  void checkUnknown(const std::string& name) {
    std::string lower = lowered(name);
    if (result_.policy.isTask && name.starts_with(ofServices)) return;
    if (lower.starts_with(droverPrefix)) {
      if (result_.problem) return;
      if (findStorageKey(name)) {
        result_.problem = Problem{
            name, 0, "is a volume label (docker volume create --label), not a container label", ""};
        return;
      }
      bool isOfNodes = findKey(name, Where::nodeLabel) != nullptr;
      std::string what =
          isOfNodes ? "is a node label (docker node update --label-add), not a container label"
                    : "unknown label";
      std::string nearest =
          isOfNodes ? std::string() : nearestKey(lower, droverPrefix, Where::containerLabel);
      result_.problem = Problem{name, 0, what, nearest};
    } else if (lower.starts_with(rancherScheduling) && !findKey(lower, Where::nodeLabel)) {
      std::string nearest = nearestKey(lower, rancherScheduling, Where::containerLabel);
      result_.warnings.push_back(name + ": has no effect" +
                                 (nearest.empty() ? "" : "; did you mean " + nearest + "?"));
    }
  }

  Decoded& result_;
  Budget budget_;
  bool failsOver_ = false;
};

}  // namespace

Decoded decode(const docker::CreateRequest& request, const Defaults& defaults) {
  Decoded result;
  if (!request.isObject()) return result;
  Policy& policy = result.policy;
  policy.platform = defaults.platform;
  for (auto& [key, value] : request.labels())
    policy.labels.insert_or_assign(std::move(key), std::move(value));
  policy.identity = identityOf(policy.labels);
  if (auto replaced = policy.labels.find(replaceLabel); replaced != policy.labels.end())
    policy.replaces = replaced->second;
  readRequest(request, policy);
  // Of the tasks of a service each has its own, as in swarm mode.
  policy.isTask = policy.labels.contains(taskLabel);
  dropRepeats(policy);
  sortForMeeting(policy.ports);
  result.problem = beyondBounds(policy);
  Decoder decoder(result);
  decoder.checkUnknownLabels();
  decoder.readLabels();
  decoder.readEnvironment(request.env());
  decoder.compareHealthchecks(request.hasHealthcheck());
  decoder.compareFence(request.restartPolicy());
  decoder.compareMounts(request);
  if (defaults.balances) decoder.checkRoutes(request);
  return result;
}

Decoded decode(std::string_view createBody, const Defaults& defaults) {
  return decode(docker::CreateRequest(createBody), defaults);
}

Decoded decode(Labels labels) {
  Decoded result;
  result.policy.labels = std::move(labels);
  result.policy.identity = identityOf(result.policy.labels);
  result.policy.isTask = result.policy.labels.contains(taskLabel);
  // The labels of an existing container include droverd's own, which must not hide the others.
  Decoder decoder(result);
  decoder.readLabels();
  decoder.checkUnknownLabels();
  return result;
}

}  // namespace labels
