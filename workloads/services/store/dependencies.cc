#include "workloads/services/store/dependencies.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr Instant longestWaitAfterRestart = std::chrono::minutes(1);

// The one of the same stack, if it has such a one.
const Service* dependencyOf(const Service& service, const std::string& name,
                            const ServiceDirectory& directory) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  std::string stack(base::text(part(spec, "Labels"), "com.docker.stack.namespace"));
  const Service* own = stack.empty() ? nullptr : directory.service(stack + "_" + name).object;
  return own ? own : directory.service(name).object;
}

bool isReady(const Service& service, const ServiceDirectory& directory) {
  if (service.asked.isScheduled) return true;
  const Progress progress = directory.progressOf(service);
  if (isJob(service.asked.mode))
    return progress.completed >= std::max<uint64_t>(service.asked.replicas, 1);
  return progress.running + progress.completed > 0 || service.asked.replicas == 0;
}

bool leadsTo(const Service& from, const std::string& id, const ServiceDirectory& directory,
             std::set<std::string>& seen) {
  return std::any_of(from.asked.dependsOn.begin(), from.asked.dependsOn.end(),
                     [&](const std::string& name) {
                       const Service* next = dependencyOf(from, name, directory);
                       if (!next || !seen.insert(next->id).second) return false;
                       return next->id == id || leadsTo(*next, id, directory, seen);
                     });
}

}  // namespace

std::string awaitedBy(const Service& service, const ServiceDirectory& directory, Instant now) {
  if (service.asked.dependsOn.empty()) return {};
  const ServiceDirectory::Tasks& tasks = directory.tasksOf(service.id);
  if (std::ranges::any_of(tasks, [](const auto& each) { return each.second.ran.count() > 0; }))
    return {};
  // After a restart of all nodes, only a task's container shows that it has run. The start order
  // then applies again, but a dependency that has failed since must not keep the service down.
  const bool hasContainer =
      std::ranges::any_of(tasks, [](const auto& each) { return !each.second.container.empty(); });
  const auto hasWaitedEnough = [now](const auto& each) {
    const Task& task = each.second;
    return task.state == State::pending && now >= task.created + longestWaitAfterRestart;
  };
  if (hasContainer && std::ranges::any_of(tasks, hasWaitedEnough)) return {};
  std::set<std::string> seen;
  if (leadsTo(service, service.id, directory, seen))
    return "io.drover.depends-on has a dependency cycle that includes this service";
  for (const std::string& name : service.asked.dependsOn) {
    const Service* other = dependencyOf(service, name, directory);
    if (hasContainer && (!other || isJob(other->asked.mode))) continue;
    if (!other) return "waiting for service " + name + ", which does not exist";
    if (!isReady(*other, directory)) return "waiting for service " + other->asked.name;
  }
  return {};
}

size_t countDependencies(const Service& service, const ServiceDirectory& directory) {
  std::set<std::string> seen;
  leadsTo(service, "", directory, seen);
  return seen.size();
}

std::string failedJobBefore(const Service& service, const ServiceDirectory& directory) {
  for (const std::string& name : service.asked.dependsOn) {
    const Service* job = dependencyOf(service, name, directory);
    if (!job || !isJob(job->asked.mode) || isReady(*job, directory)) continue;
    const auto hasFailed = [job](const auto& each) {
      const Task& task = each.second;
      return task.revision == job->revision && task.iteration == job->iteration &&
             (task.state == State::failed || task.state == State::rejected);
    };
    if (std::ranges::any_of(directory.tasksOf(job->id), hasFailed)) return job->asked.name;
  }
  return {};
}

}  // namespace services
