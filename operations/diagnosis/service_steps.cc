#include "operations/diagnosis/service_steps.h"

#include <algorithm>
#include <optional>

#include "operations/diagnosis/container_steps.h"
#include "workloads/services/plan/unplaced.h"

namespace diagnosis {
namespace {

using services::State;
using services::Task;

bool isRunning(const Task& task) {
  return services::isWanted(task) && task.state == State::running;
}

bool sharesSlot(const Task& one, const Task& other) {
  return one.slot == other.slot && (one.slot != 0 || one.node == other.node);
}

// Returns the newest task that explains why its slot has no running task. A crash loop always has a
// new task that waits to start, so a failed predecessor explains more than that task does.
const Task* culpritOf(const ServiceFacts& facts) {
  const Task *failed = nullptr, *waiting = nullptr;
  for (const auto& [id, task] : facts.tasks) {
    const bool isSettled = std::ranges::any_of(facts.tasks, [&task = task](const auto& other) {
      return sharesSlot(task, other.second) && other.second.created >= task.created &&
             (isRunning(other.second) || other.second.state == State::complete);
    });
    if (isSettled || task.revision != facts.service.revision) continue;
    if (task.desired == services::Desired::remove) continue;
    if (services::isWanted(task) && task.state == State::pending && !task.error.empty())
      return &task;
    const bool hasFailed = task.state == State::failed || task.state == State::rejected;
    if (!hasFailed && !services::isLive(task)) continue;
    const Task*& newest = hasFailed ? failed : waiting;
    if (!newest || task.created > newest->created) newest = &task;
  }
  return failed ? failed : waiting;
}

bool isAboutImage(const std::string& error) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"No such image", "pull", "manifest", "registry", "/v2/"},
      [&](const char* word) { return error.contains(word); });
}

std::string nodeNameOf(const Task& task, const ServiceFacts& facts) {
  const auto named = facts.nodeNames.find(task.node);
  return named == facts.nodeNames.end() ? task.node : named->second;
}

Findings taskSteps(const Task& task, const ServiceFacts& facts) {
  const std::string& service = facts.service.asked.name;
  const std::string node = nodeNameOf(task, facts);
  const std::string subject =
      "task " + service + "." + (task.slot ? std::to_string(task.slot) : node);
  if (task.state == State::pending && task.error.empty())
    return {warning("placement", subject + " waits for a node", "check again in a moment")};
  if (waitsForVolume(task))
    return {failure(
        "placement", subject + " is pending: " + task.error,
        "start the volume's node, run \"docker node update --availability active\" if it is "
        "drained, or \"docker drover node add\" if it was removed")};
  if (task.state == State::pending)
    return {failure("placement", subject + " is pending: " + task.error,
                    "change the constraints, ports or reservations with \"docker service update\", "
                    "or make a node eligible")};
  Findings steps{ok("placement", subject + " was placed on " + node)};
  if (task.state == State::rejected && task.container.empty() && isAboutImage(task.error)) {
    steps.push_back(
        failure("image", node + " cannot get image " + task.image + ": " + task.error,
                "correct the image's name; for a private registry, run \"docker login\" "
                "and \"docker service update --with-registry-auth " +
                    service + "\""));
  } else if (task.state == State::rejected || (task.state == State::failed && task.exitCode == 0)) {
    steps.push_back(
        failure("start", subject + " failed: " + task.error,
                "correct the setting that the error names with \"docker service update\""));
  } else if (task.state == State::failed && task.error.contains("unhealthy")) {
    steps.push_back(failure("health", subject + " was stopped because its health check failed",
                            "correct the check or the application, or raise the start period"));
  } else if (task.state == State::failed) {
    steps.push_back(exitStep(task.exitCode, subject));
  } else if (task.state <= State::preparing) {
    steps.push_back(warning("image", node + " is still preparing image " + task.image,
                            "wait for the pull to finish"));
  } else {
    steps.push_back(warning("start", subject + " is starting", "check again in a moment"));
  }
  return steps;
}

std::optional<Finding> updateStep(const ServiceFacts& facts) {
  const services::Service& service = facts.service;
  // A rollback by a user keeps the other spec as the previous one, and is no failure.
  const bool isRolledBack = service.status.isRollback() && service.previous.empty();
  if (!service.status.isPaused() && !isRolledBack) return std::nullopt;
  const std::string& name = service.asked.name;
  if (service.status.isPausedByCanaries())
    return warning("update", "the update waits, because its canary tasks are running",
                   "run \"docker service update " + name +
                       "\" to continue, or \"docker service rollback " + name + "\"");
  const Task* failed = nullptr;
  for (const auto& [id, task] : facts.tasks) {
    const bool hasFailed = task.state == State::failed || task.state == State::rejected;
    if (hasFailed && (!failed || task.created > failed->created)) failed = &task;
  }
  std::string message = "the last update did not complete: " + service.status.message;
  std::string remedy = "correct the cause, and run \"docker service update\" again";
  if (failed) {
    message += "; the last task that failed: " + failed->error;
    remedy = "read \"docker service logs " + name + "\", " + remedy;
  }
  return warning("update", std::move(message), std::move(remedy));
}

Finding runningStep(const ServiceFacts& facts) {
  std::map<std::string, size_t> counts;  // by node
  for (const auto& [id, task] : facts.tasks) {
    if (isRunning(task)) counts[nodeNameOf(task, facts)]++;
  }
  std::vector<std::string> places;
  places.reserve(counts.size());
  for (const auto& [node, count] : counts) places.push_back(std::to_string(count) + " on " + node);
  if (!places.empty()) return ok("running", "running tasks: " + listOf(places));
  const services::Spec& spec = facts.service.asked;
  if (spec.mode == services::Mode::replicated && spec.replicas == 0)
    return warning("running", "it is scaled to zero",
                   "run \"docker service scale " + spec.name + "=1\"");
  if (facts.tasks.empty())
    return failure("placement", "it has no tasks",
                   "make a node eligible, or change the constraints");
  return warning("running", "all of its tasks have completed",
                 "run \"docker service update --force " + spec.name + "\" to run them again");
}

}  // namespace

bool waitsForVolume(const Task& task) {
  return task.state == State::pending && task.error.starts_with(services::waitingForVolume);
}

ServiceSteps serviceSteps(const ServiceFacts& facts) {
  ServiceSteps result;
  if (!facts.hasQuorum) {
    result.steps = {
        failure("quorum", "the cluster has no quorum, so no task is created or replaced",
                "restore the nodes that are down, or remove them with \"docker node rm\"")};
    return result;
  }
  if (!facts.awaited.empty()) {
    result.steps = {
        failure("dependency", facts.awaited,
                "run \"docker drover why\" for that service, or change io.drover.depends-on")};
    return result;
  }
  if (std::optional<Finding> update = updateStep(facts)) result.steps.push_back(std::move(*update));
  // Such a task keeps its last reported state until it is replaced.
  for (const auto& [id, task] : facts.tasks) {
    if (!services::isWanted(task) || !services::isLive(task) ||
        !facts.downNodes.contains(task.node))
      continue;
    const std::string node = nodeNameOf(task, facts);
    result.steps.push_back(failure("node", "a task is on node " + node + ", which is down",
                                   "restore the node, or wait for the failover; a task with a "
                                   "local volume waits for its node"));
    return result;
  }
  result.culprit = culpritOf(facts);
  if (result.culprit) {
    append(result.steps, taskSteps(*result.culprit, facts));
  } else {
    result.steps.push_back(runningStep(facts));
  }
  return result;
}

}  // namespace diagnosis
