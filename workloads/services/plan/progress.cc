// Counts the tasks of a service for its status.

#include <algorithm>

#include "workloads/services/plan/places.h"
#include "workloads/services/plan/plan.h"

namespace services {

// A worker also exits with status 0 when it is stopped, which gives its task an error. One that
// gives up by itself has usually run for longer than a step.
bool isFinishedStep(const Service& service, const Task& task) {
  return service.asked.isStep && task.state == State::complete && isWanted(task) &&
         task.revision == service.revision && task.error.empty() &&
         (task.ran.count() == 0 || task.changed < task.ran + service.asked.progressDeadline);
}

bool hasDoneItsWork(const Service& service, const Task& task) {
  return isFinishedStep(service, task) ||
         (isJob(service.asked.mode) && task.iteration == service.iteration &&
          task.state == State::complete);
}

std::optional<Instant> unfinishedSince(const Service& service, std::span<const Task* const> tasks) {
  // Most steps finish sooner, and then nothing has to be stored.
  constexpr Instant usualRun = std::chrono::seconds(3);
  std::optional<Instant> since = Instant::max();
  for (const Task* each : tasks) {
    if (!service.asked.isStep || !isWanted(*each) || each->revision != service.revision) continue;
    if (each->state == State::running) return each->ran + usualRun;
    if (isLive(*each)) since.reset();
  }
  const auto isGivenUp = [&service](const auto& place) {
    const Task& last = *place.second.tasks.front();
    return last.state == State::complete && !isFinishedStep(service, last);
  };
  const bool hasEnded =
      since && service.asked.isStep && std::ranges::any_of(placesOf(service, tasks), isGivenUp);
  return hasEnded ? Instant(0) : since;
}

Progress progressOf(const Service& service, std::span<const Task* const> tasks,
                    const std::set<std::string>& lostNodes) {
  Progress progress;
  uint64_t wanted = 0, lost = 0;
  std::set<std::pair<uint64_t, std::string>> finished;  // by slot, or by node
  for (const Task* each : tasks) {
    const bool isLost = lostNodes.contains(each->node);
    if (each->state == State::running && isWanted(*each) && !isLost) progress.running++;
    if (isLive(*each)) (isLost ? lost : wanted)++;
    if (hasDoneItsWork(service, *each)) finished.emplace(each->slot, each->slot ? "" : each->node);
  }
  progress.completed = finished.size();
  progress.desired = service.asked.replicas;
  // A node counts although its task has ended.
  if (service.asked.mode == Mode::global) {
    for (const auto& [key, place] : placesOf(service, tasks)) {
      if (!isWanted(*place.tasks.front()) || lostNodes.contains(key.second)) continue;
      wanted += std::ranges::none_of(place.tasks, [](const Task* each) { return isLive(*each); });
    }
  }
  // A global service is complete without the lost nodes, unless it ran on no other.
  if (isGlobal(service.asked.mode)) progress.desired = wanted > 0 ? wanted : lost;
  if (service.asked.mode == Mode::replicatedJob) progress.desired = service.asked.concurrency;
  return progress;
}

}  // namespace services
