#include "operations/cron/service_runs.h"

#include "base/duration.h"
#include "base/rfc3339.h"
#include "base/scope_guard.h"
#include "base/wall_clock.h"
#include "docker/output_frames.h"
#include "operations/cron/clock.h"
#include "workloads/services/plan/places.h"

namespace cron {
namespace {

constexpr base::milliseconds taskPoll(250), takesOverWithin(40'000);
// The leader publishes a task a moment after its node has reported the container.
constexpr std::chrono::seconds tasksKnownWithin(3);
constexpr size_t maxOutputTasks = 10;

struct TaskOutcome {
  bool hasEnded = false;
  const services::Task* failed = nullptr;
  bool lacksTask = false;  // one that was placed is unknown
};

// A run ends when every slot has a task that has completed, or one that failed for the last time.
TaskOutcome outcomeOf(const services::Service& service,
                      const std::vector<const services::Task*>& tasks) {
  TaskOutcome outcome;
  const services::Places places = services::placesOf(service, tasks);
  uint64_t ended = 0;
  for (const auto& [key, place] : places) {
    const services::Task& last = *place.tasks.front();
    const bool hasGivenUp =
        isWanted(last) && isOver(last.state) && !restartOf(service.asked.restart, place, true);
    const bool isLost =
        !isWanted(last) && (isGlobal(service.asked.mode) || isRunOnce(service, key.first, place));
    if (std::ranges::contains(place.tasks, services::State::complete, &services::Task::state)) {
      ended++;
    } else if (hasGivenUp || isLost) {
      ended++;
      outcome.failed = &last;
    }
  }
  if (isGlobal(service.asked.mode)) {
    outcome.lacksTask = places.size() < service.run.placedSlots;
    outcome.hasEnded = ended == places.size() && (ended > 0 || outcome.lacksTask);
    return outcome;
  }
  for (uint64_t slot = 1; slot <= std::min(service.run.placedSlots, service.asked.replicas);
       slot++) {
    if (places.contains({slot, ""}) || !isRunOnce(service, slot, services::Place())) continue;
    ended++;
    outcome.lacksTask = true;
  }
  outcome.hasEnded = ended >= service.asked.replicas;
  return outcome;
}

// Returns the value of ScheduledRun::placedSlots, as far as these tasks show it.
uint64_t placedSlotsOf(const services::Service& service,
                       const std::vector<const services::Task*>& tasks) {
  std::set<uint64_t> slots;
  std::set<std::string> nodes;
  for (const services::Task* each : tasks) {
    if (!wasPlaced(*each)) continue;
    slots.insert(each->slot);
    if (each->desired != services::Desired::remove) nodes.insert(each->node);
  }
  if (isGlobal(service.asked.mode)) return nodes.size();
  uint64_t placed = 0;
  while (slots.contains(placed + 1)) placed++;
  return placed;
}

// A run that was made up at the end of its window still gets a moment to find a node. A run must
// not stay active for one task without a node, because the other tasks would skip their next runs.
bool lacksNode(const services::Service& service, const std::vector<const services::Task*>& tasks) {
  constexpr int64_t placeSeconds = 10;
  const services::ScheduledRun& run = service.run;
  if (base::unixTime() - run.startedAt <= placeSeconds) return false;
  const auto isPending = [](const services::Task* each) {
    return each->state == services::State::pending;
  };
  if (run.placedSlots == 0 && std::ranges::all_of(tasks, isPending)) return true;
  const auto isStuck = [&](const services::Task* each) {
    return isLive(*each) && isPending(each) && !each->error.empty();
  };
  // A task that has just ended may have made room for the next one.
  const auto isSettled = [&](const services::Task* each) {
    return isStuck(each) || (!isLive(*each) &&
                             base::wallTime() - each->changed > std::chrono::seconds(placeSeconds));
  };
  return placedSlotsOf(service, tasks) >= run.placedSlots && std::ranges::any_of(tasks, isStuck) &&
         std::ranges::all_of(tasks, isSettled);
}

Run missedRun(const Run& run, const std::vector<const services::Task*>& tasks) {
  if (std::ranges::any_of(tasks,
                          [](const services::Task* each) { return !each->container.empty(); }))
    return endedRun(run, state::failed, "one of its tasks found no node in time: " + run.error);
  return endedRun(run, state::missed,
                  "no node could run it in time" + (run.error.empty() ? "" : ": " + run.error));
}

}  // namespace

ServiceRuns::ServiceRuns(catalog::Context& context, services::ServiceDirectory& services,
                         Jobs& jobs, History& history, LostNodes lost)
    : context_(context),
      services_(services),
      jobs_(jobs),
      history_(history),
      lost_(lost),
      controller_(
          context,
          {.name = "cron-services",
           .runsOn = catalog::RunsOn::serviceLeader,
           .resync = std::chrono::minutes(10)},
          [this] { reconcile(); },
          [this] {
            unknownSince_.clear();
            leadsSince_ = 0;
          }) {
  services.onChange([this](const services::ServiceDirectory::Change& change) {
    if (change.service && change.service->run.isActive) controller_.wakeAfter(taskPoll);
  });
}

std::vector<const services::Task*> ServiceRuns::currentTasks(
    const services::Service& service) const {
  std::vector<const services::Task*> tasks;
  for (const auto& [id, task] : services_.tasksOf(service.id)) {
    if (task.iteration == service.iteration) tasks.push_back(&task);
  }
  std::ranges::sort(tasks, {}, &services::Task::created);
  return tasks;
}

Run ServiceRuns::placed(Run run, const services::Task* task) const {
  const auto* entry =
      task && !task->container.empty() ? context_.index.find(task->container).entry : nullptr;
  if (!entry || entry->second.names.empty()) return run;
  run.container = entry->second.names.front();
  if (const std::optional<cluster::Node> node = context_.locator.node(entry->second.owner))
    run.node = node->name;
  return run;
}

std::optional<Run> ServiceRuns::activeRunOf(const Job& job) const {
  const services::Service* service =
      job.isCommand() ? nullptr : services_.service(job.service).object;
  if (!service || !service->run.isActive) return std::nullopt;
  Run run{service->run.id, job.id, service->run.scheduledAt * 1000, service->run.startedAt * 1000};
  const std::vector<const services::Task*> tasks = currentTasks(*service);
  if (tasks.empty()) {
    if (isGlobal(service->asked.mode) && service->run.placedSlots == 0)
      run.error = "no node is eligible yet";
    return run;
  }
  const auto pending = std::ranges::find(tasks, services::State::pending, &services::Task::state);
  const services::Task* shown = pending == tasks.end() ? tasks.back() : *pending;
  run.error = shown->error;
  return placed(std::move(run), shown);
}

bool ServiceRuns::isUnderWay(const services::Task* task) const {
  const auto* entry =
      task->container.empty() ? nullptr : context_.index.find(task->container).entry;
  // After a restart of droverd, a task is ready until the leader has inspected its container.
  if (entry && entry->second.state == "exited") return false;
  return isLive(*task) &&
         (task->state != services::State::running || (entry && entry->second.running));
}

// Returns the active run as ended if it gives way to the next one. Throws if it may have ended
// already, as after a reboot, so that the dispatcher tries again once its result is known.
std::optional<Run> ServiceRuns::displacedBy(const Job& job, const Run& next) const {
  const std::optional<Run> earlier = activeRunOf(job);
  if (!earlier || earlier->id == next.id) return std::nullopt;
  const services::Service& service = *services_.service(job.service).object;
  const std::vector<const services::Task*> tasks = currentTasks(service);
  if (next.scheduledAt != 0) {
    const bool hasNoNode =
        isGlobal(service.asked.mode) && tasks.empty() && lacksNode(service, tasks);
    if (!hasNoNode && std::ranges::none_of(tasks, std::bind_front(&ServiceRuns::isUnderWay, this)))
      throw base::ApiError(409, "the result of run " + earlier->id + " was not known yet");
    if (lacksNode(service, tasks)) return missedRun(*earlier, tasks);
  }
  if (!job.asked.replaces) return std::nullopt;
  return endedRun(*earlier, state::replaced, "the next run has replaced it");
}

base::Task<Run> ServiceRuns::start(Job job, Run run) {
  if (std::optional<Run> earlier = displacedBy(job, run))
    co_await finish(job.service, std::move(*earlier));
  run.startedAt = base::unixTime<base::milliseconds>();
  std::string active;
  const auto begin = [&](std::optional<services::Service>& service) {
    if (!service || !service->asked.isScheduled || service->run.id == run.id) return false;
    // A leader that has just returned can find a run in its clock that was started long ago.
    if (const int64_t last = service->run.scheduledAt;
        run.scheduledAt != 0 && run.scheduledAt / 1000 <= last && last <= base::unixTime())
      return false;
    active = service->run.isActive ? service->run.id : "";
    if (!active.empty()) return false;
    service->run = {run.id, run.scheduledAt / 1000, run.startedAt / 1000, true};
    service->iteration++;
    service->isCompleted = false;
    service->executed = base::rfc3339Now();
    return true;
  };
  const catalog::Wait wait = run.scheduledAt == 0 ? catalog::Wait::allNodes : catalog::Wait::quorum;
  co_await context_.store.update(services::serviceKind, job.service, begin, wait, job.name);
  if (active.empty()) co_return run;
  run = endedRun(run, state::skipped, "run " + active + " was still active");
  history_.save({run});
  co_return run;
}

// After a restart of droverd, a task that is unknown may still run on a node that has not reported.
bool ServiceRuns::mayFindTasks(const std::string& run) {
  const base::Time now = context_.loop.now();
  base::Time& since = unknownSince_.try_emplace(run, now).first->second;
  for (const cluster::Node& node : context_.nodes.nodes()) {
    if (!(node.up && node.complete) && !lost_.contains(node)) since = now;
  }
  return now < since + tasksKnownWithin;
}

// The wait for a node does not count, because the catch-up window limits it. A new leader first has
// to learn whether the tasks of an earlier run have ended in time.
bool ServiceRuns::hasTimedOut(const Job& job, const services::ScheduledRun& run) const {
  const int64_t now = base::unixTime<base::milliseconds>();
  const int64_t began = (std::max(run.startedAt, run.placedAt) + 1) * 1000;
  const bool waits = run.placedSlots == 0 && run.scheduledAt != 0 &&
                     !isMissed(job.asked, run.scheduledAt, now / 1000);
  return !waits && now > began + job.asked.timeout.count() &&
         (began >= leadsSince_ || now > leadsSince_ + takesOverWithin.count());
}

void ServiceRuns::reconcile() {
  if (leadsSince_ == 0) leadsSince_ = base::unixTime<base::milliseconds>();
  for (const auto& [id, job] : jobs_.all()) {
    std::optional<Run> run = activeRunOf(job);
    if (!run) continue;
    controller_.wakeAfter(taskPoll);
    if (storing_.contains(run->id) || !context_.leadership.hasQuorum()) continue;
    const services::Service& service = *services_.service(job.service).object;
    const std::vector<const services::Task*> tasks = currentTasks(service);
    TaskOutcome outcome = outcomeOf(service, tasks);
    // A node that has just started can finish a task before its records have arrived.
    const bool lacksRecord =
        outcome.hasEnded && std::ranges::any_of(tasks, [this](const auto* each) {
          return each->state == services::State::complete &&
                 !context_.index.find(each->container).entry;
        });
    const bool isIncomplete =
        (outcome.lacksTask || lacksRecord || tasks.empty()) && mayFindTasks(run->id);
    if (isIncomplete) outcome.hasEnded = false;
    if (outcome.hasEnded && outcome.failed) {
      const std::string& error = outcome.failed->error;
      run = placed(
          endedRun(*run, state::failed, error.empty() ? "its node was lost or drained" : error),
          outcome.failed);
      if (outcome.failed->exitCode != 0) run->exitCode = outcome.failed->exitCode;
    } else if (outcome.hasEnded && outcome.lacksTask) {
      run = endedRun(*run, state::failed, "its node was lost, or its container was removed");
    } else if (job.isStopped && service.run.placedSlots == 0 &&
               placedSlotsOf(service, tasks) == 0) {
      run = endedRun(*run, state::skipped, "its stack was stopped before it had a node");
    } else if (!isIncomplete && service.run.scheduledAt != 0 && lacksNode(service, tasks) &&
               isMissed(job.asked, service.run.scheduledAt, base::unixTime())) {
      run = missedRun(*run, tasks);
    } else if (outcome.hasEnded && !isGlobal(service.asked.mode) &&
               service.run.placedSlots > service.asked.replicas) {
      run = endedRun(*run, state::failed, "an update has removed some of its replicas");
    } else if (outcome.hasEnded) {
      run = endedRun(*run, state::succeeded);
      run->exitCode = 0;
    } else if (placedSlotsOf(service, tasks) <= service.run.placedSlots &&
               hasTimedOut(job, service.run)) {
      run = endedRun(*run, state::timedOut,
                     "it did not finish within " + base::shortDuration(job.asked.timeout) +
                         (run->error.empty() ? "" : ": " + run->error));
    } else {
      const uint64_t slots = placedSlotsOf(service, tasks);
      if (slots > service.run.placedSlots)
        controller_.spawn(notePlaced(job.service, run->id, slots));
      continue;
    }
    controller_.spawn(finish(job.service, std::move(*run)));
  }
}

base::Task<> ServiceRuns::notePlaced(std::string service, std::string run, uint64_t slots) {
  storing_.insert(run);
  const base::ScopeGuard done([this, run] { storing_.erase(run); });
  co_await context_.loop.nextTurn();
  const auto note = [&](std::optional<services::Service>& now) {
    if (!now || now->run.id != run || now->run.placedSlots >= slots) return false;
    if (now->run.placedSlots == 0) now->run.placedAt = base::unixTime();
    now->run.placedSlots = slots;
    return true;
  };
  co_await context_.store.update(services::serviceKind, service, note, catalog::Wait::quorum);
}

base::Task<std::string> ServiceRuns::outputOf(std::string id) {
  std::vector<std::string> containers;
  if (const services::Service* service = services_.service(id).object) {
    for (const services::Task* task : currentTasks(*service)) {
      if (!task->container.empty()) containers.push_back(task->container);
    }
  }
  if (containers.size() > maxOutputTasks)
    containers.erase(containers.begin(), containers.end() - maxOutputTasks);
  std::string output;
  for (const std::string& container : containers) {
    const auto* entry = context_.index.find(container).entry;
    const std::optional<cluster::Node> node =
        entry ? context_.locator.node(entry->second.owner) : std::nullopt;
    catalog::NodeReply reply;
    // Very long lines exceed the limit of a response.
    for (int lines = 1000; node && node->up && lines > 0 && !reply.done; lines /= 10) {
      std::string target =
          "/containers/" + container + "/logs?stdout=1&stderr=1&tail=" + std::to_string(lines);
      reply = co_await context_.nodeClient.get(*node, std::move(target));
      if (reply.unreachable) break;
    }
    if (!reply.done) {
      appendOutput(output,
                   "(the log of container " + container.substr(0, 12) + " cannot be read)\n");
      continue;
    }
    docker::OutputFrames frames(
        [&output](bool, std::string_view bytes) { appendOutput(output, bytes); });
    frames.push(reply.body);
    frames.end();
  }
  co_return output;
}

// The service stops the tasks that are left.
base::Task<> ServiceRuns::finish(std::string service, Run run) {
  storing_.insert(run.id);
  unknownSince_.erase(run.id);
  const base::ScopeGuard done([this, id = run.id] { storing_.erase(id); });
  co_await context_.loop.nextTurn();
  run.environment = co_await jobs_.memberEnvironmentOf(run.job);
  const std::string output = co_await outputOf(service);
  history_.save({run}, output);
  const auto end = [&](std::optional<services::Service>& now) {
    return now && now->run.id == run.id && std::exchange(now->run.isActive, false);
  };
  co_await context_.store.update(services::serviceKind, service, end, catalog::Wait::quorum);
  if (run.hasFailed())
    context_.log.warn("scheduled job failed",
                      {{"job", run.job}, {"service", service}, {"reason", run.error}});
}

}  // namespace cron
