// Counts the tasks of a service for its status.

#include "services/plan/plan.h"

namespace services {

Progress progressOf(const Service& service, std::span<const Task* const> tasks) {
  Progress progress;
  bool isOfJob = isJob(service.asked.mode);
  uint64_t wanted = 0;
  for (const Task* each : tasks) {
    if (each->state == State::running) progress.running++;
    if (isLive(*each)) wanted++;
    if (isOfJob && each->iteration == service.iteration && each->state == State::complete)
      progress.completed++;
  }
  progress.desired = service.asked.replicas;
  if (isGlobal(service.asked.mode)) progress.desired = wanted;
  if (service.asked.mode == Mode::replicatedJob) progress.desired = service.asked.concurrency;
  return progress;
}

}  // namespace services
