#include "workloads/apps/model/convergence.h"

#include <algorithm>

#include "workloads/apps/model/stopping.h"
#include "workloads/services/plan/plan.h"

namespace apps {
namespace {

using ProgressState = ServiceProgress::State;

constexpr uint64_t toleratedFailures = 2;
// A global service without tasks may yet get some.
constexpr std::chrono::seconds firstTasksWithin(3);
// By then the leader has confirmed a task's node or begun to move it. Earlier versions confirm
// none.
constexpr std::chrono::seconds confirmsNodeWithin(10);

struct TaskTally {
  uint64_t stable = 0, completed = 0, failed = 0, pending = 0;
  uint64_t starting = 0;  // live, and neither stable nor pending
  std::string error, pendingReason, warning;
};

std::string whyExitIsFailure(const services::Service& service) {
  if (service.asked.isStep)
    return "it has stopped with status 0 and is not restarted; deploy again to start it, or, if it "
           "is a long step, raise its label io.drover.update.deadline";
  if (service.asked.restart.condition != services::RestartPolicy::Condition::any)
    return "the command exits with status 0, so the service is down; if it is meant to run once, "
           "set restart: \"no\" and give it no ports or routes";
  return "the command exits with status 0 and is then restarted; if it is meant to run once, set "
         "restart: \"no\"";
}

TaskTally tallyTasks(const services::Service& service, std::span<const services::Task* const> tasks,
                     const Observation& seen, ServiceProgress& progress) {
  // A task that keeps failing runs for a moment each time.
  const bool isInDoubt =
      seen.isChanged || std::ranges::any_of(tasks, [&](const services::Task* each) {
        return each->revision == service.revision && each->state == services::State::failed;
      });
  const auto monitor = isInDoubt ? service.asked.update.monitor : services::Instant(0);
  const bool awaitsConfirmation = seen.isChanged && seen.now < seen.since + confirmsNodeWithin;
  const uint64_t constraints = constraintsHash(service.asked);
  TaskTally tally;
  for (const services::Task* task : tasks) {
    if (isLive(*task) && seen.lostNodes.contains(task->node)) continue;
    // Another node is being tried.
    if (task->state == services::State::rejected && !isWanted(*task)) continue;
    const bool isCurrent = task->revision == service.revision;
    const bool isComplete = task->state == services::State::complete;
    const bool runs = task->state == services::State::running && isWanted(*task);
    const bool mayMove = awaitsConfirmation && task->constraints != constraints;
    if (runs && isCurrent && !mayMove && task->ran + monitor <= seen.now) {
      tally.stable++;
      if (!task->warning.empty()) tally.warning = task->warning;
      progress.lastStart = std::max(progress.lastStart, task->ran);
    } else if (isLive(*task) && task->state == services::State::pending && !task->error.empty()) {
      tally.pending++;
      tally.pendingReason = task->error;
    } else if (isLive(*task)) {
      tally.starting++;
    } else if (isCurrent && isComplete &&
               (isJob(service.asked.mode) || isFinishedStep(service, *task))) {
      tally.completed += task->iteration == service.iteration;
    } else if (isCurrent && (isComplete || task->state >= services::State::failed)) {
      tally.failed += task->changed >= seen.since;
      if (task->created < progress.lastFailure) continue;
      progress.lastFailure = task->created;
      const bool wasStopped = service.asked.isStep && !task->error.empty();
      tally.error = isComplete && !wasStopped ? whyExitIsFailure(service) : task->error;
    } else if (isCurrent && tally.error.empty() && task->changed >= seen.since) {
      tally.error = task->error;  // of a task that was abandoned for lack of a node
    }
  }
  return tally;
}

bool hasConverged(const services::Service& service, const TaskTally& tally, uint64_t desired,
                  const Observation& seen) {
  const services::Spec& spec = service.asked;
  if (service.status.isUnderWay() || tally.starting + tally.pending > 0) return false;
  const uint64_t done = (isJob(spec.mode) ? 0 : tally.stable) + tally.completed;
  if (!isGlobal(spec.mode)) return done >= spec.replicas;
  if (isJob(spec.mode) && tally.stable > 0) return false;
  if (!isJob(spec.mode) && done < desired) return false;
  return done > 0 || (desired + tally.failed == 0 && seen.now > seen.since + firstTasksWithin);
}

}  // namespace

ServiceProgress progressOf(const services::Service& service,
                           std::span<const services::Task* const> tasks, const Observation& seen) {
  const services::Progress counts = services::progressOf(service, tasks, seen.lostNodes);
  ServiceProgress progress{.name = service.asked.name,
                           .running = isJob(service.asked.mode) ? counts.completed : counts.running,
                           .desired = counts.desired};
  const TaskTally tally = tallyTasks(service, tasks, seen, progress);
  const services::UpdateStatus& status = service.status;
  const std::string cause = tally.error.empty() ? "" : ": " + tally.error;
  auto as = [&progress](ProgressState state, std::string message) {
    progress.state = state;
    progress.message = std::move(message);
    return progress;
  };
  if (isStopped(service.spec)) return as(ProgressState::stopped, "");
  if (service.asked.isScheduled) return as(ProgressState::ready, "");
  if (status.isPausedByCanaries()) return as(ProgressState::starting, status.message);
  if (status.isPaused() && cause.empty() && tally.completed > 0 && service.asked.update.startsFirst)
    return as(ProgressState::failed,
              "its update has paused: the new task exited with status 0 before it took over");
  if (status.isPaused()) return as(ProgressState::failed, "its update has paused" + cause);
  if (status.isRollback() && seen.isChanged && seen.hasDeadline)
    return as(ProgressState::failed, "it has rolled back: " + status.message);
  const bool hasTasks = hasConverged(service, tally, progress.desired, seen);
  // A route of a service that the revision does not change does not hold it up, unless a failed
  // revision or another service's middleware may have broken it.
  const bool isUnreachable =
      hasTasks && !seen.reachProblem.empty() &&
      (seen.isChanged || seen.followsFailure || seen.hasChangedMiddlewares || !seen.hasDeadline);
  if (hasTasks && !isUnreachable) return as(ProgressState::ready, tally.warning);
  const bool isOutOfAttempts =
      tally.failed > 0 && tally.starting + tally.pending == 0 &&
      seen.now > progress.lastFailure + service.asked.restart.delay + firstTasksWithin &&
      tally.stable == 0;
  const bool isLate =
      seen.hasDeadline && seen.now > std::max({seen.since, progress.lastStart, seen.lastReady}) +
                                         service.asked.progressDeadline;
  if (isUnreachable)
    return as(isLate ? ProgressState::failed : ProgressState::blocked, seen.reachProblem);
  if (tally.failed > toleratedFailures * std::max<uint64_t>(1, progress.desired) || isOutOfAttempts)
    return as(isOutOfAttempts ? ProgressState::failed : ProgressState::failing,
              "its tasks fail" + cause);
  if (isLate)
    return as(ProgressState::failed, "it has made no progress before its deadline" +
                                         (tally.pending ? ": " + tally.pendingReason : cause));
  if (tally.pending > 0) return as(ProgressState::blocked, tally.pendingReason);
  return as(ProgressState::starting, tally.failed > 0      ? "a task has failed" + cause
                                     : status.isUnderWay() ? "updating"
                                     : progress.running < progress.desired
                                         ? "starting"
                                         : "verifying that its tasks are stable");
}

Verdict verdictOf(std::span<const ServiceProgress> all) {
  services::Instant lastStart{0};
  bool isStarting = false, isDone = true;
  for (const ServiceProgress& each : all) {
    if (each.state == ProgressState::ready) lastStart = std::max(lastStart, each.lastStart);
    isStarting |= each.state == ProgressState::starting;
    isDone &= each.state == ProgressState::ready || each.state == ProgressState::stopped;
  }
  for (const ServiceProgress& each : all) {
    // An application often exits until its database is up, so it gets a further attempt.
    if (each.state == ProgressState::failed ||
        (each.state == ProgressState::failing && !isStarting && each.lastFailure > lastStart))
      return {true, "service " + each.name + ": " + each.message};
  }
  return {isDone};
}

}  // namespace apps
