// Counts the tasks of a service for its status.

#include "services/plan/plan.h"

namespace services {

Progress progressOf(const Service& service, std::span<const Task* const> tasks,
                    const std::set<std::string>& lostNodes) {
  Progress progress;
  bool isOfJob = isJob(service.asked.mode);
  uint64_t wanted = 0, lost = 0;
  for (const Task* each : tasks) {
    const bool isLost = lostNodes.contains(each->node);
    if (each->state == State::running && isWanted(*each) && !isLost) progress.running++;
    if (isLive(*each)) (isLost ? lost : wanted)++;
    if (isOfJob && each->iteration == service.iteration && each->state == State::complete)
      progress.completed++;
  }
  progress.desired = service.asked.replicas;
  // A global service is complete without the lost nodes, unless it ran on no other.
  if (isGlobal(service.asked.mode)) progress.desired = wanted > 0 ? wanted : lost;
  if (service.asked.mode == Mode::replicatedJob) progress.desired = service.asked.concurrency;
  return progress;
}

}  // namespace services
