#include "operations/cron/dispatcher.h"

#include "base/wall_clock.h"

namespace cron {
namespace {

constexpr std::chrono::seconds startAgainAfter(1);
// A due run of an unknown job may belong to an absent node.
constexpr int64_t awaitAbsentSeconds = int64_t{24} * 3600;
// The time of day can jump, and the loop's timers do not follow it.
constexpr std::chrono::seconds longestSleep(60);

}  // namespace

Dispatcher::Dispatcher(catalog::Context& context, Jobs& jobs, History& history,
                       CommandRuns& commands, ServiceRuns& services)
    : context_(context),
      jobs_(jobs),
      history_(history),
      commands_(commands),
      services_(services),
      controller_(
          context,
          {.name = "cron",
           .runsOn = catalog::RunsOn::leader,
           .delay = base::milliseconds(50),
           .resync = std::chrono::hours(1)},
          [this] { return reconcile(); },
          [this] {
            tried_.clear();
            fresh_.clear();
          }) {
  jobs.onChange([this] { controller_.wake(); });
  context.feed.onObject(clockKind.prefix, [this](const std::string&) { controller_.wake(); });
}

// Removes the runs that have started, and frees those that their node has declined.
void Dispatcher::settle(std::vector<DueRun>& due) {
  std::erase_if(due, [this](DueRun& each) {
    const auto tried = tried_.find(scheduledRun(each.job, each.time).id);
    if (tried == tried_.end()) return false;
    if (tried->second.attempt == Attempt::declined) each.node.clear();
    return tried->second.attempt == Attempt::started;
  });
}

std::map<std::string, int64_t> Dispatcher::absentNodes(const Clock& clock) const {
  std::map<std::string, int64_t> absent;
  for (const cluster::Node& node : context_.nodes.nodes()) {
    if (node.complete) continue;
    const std::string id(node.id.text());
    if (clock.absent.contains(id)) {
      absent[id] = clock.absent.at(id);
    } else if (context_.index.of(node.id).empty()) {
      absent[id] = clock.through;
    }
  }
  return absent;
}

// Returns nothing unless all of the job's containers are on these nodes.
std::optional<int64_t> Dispatcher::absentSince(const Job& job,
                                               const std::map<std::string, int64_t>& absent) const {
  std::optional<int64_t> since;
  for (const std::string& container : job.containers) {
    const catalog::ContainerIndex::Entry* entry = context_.index.find(container).entry;
    const auto node = entry ? absent.find(std::string(entry->second.owner.text())) : absent.end();
    if (node == absent.end()) return std::nullopt;
    since = std::max(since.value_or(0), node->second);
  }
  return since;
}

bool Dispatcher::awaitsContainer(const Job& job, int64_t time, int64_t now) const {
  const auto containers = jobs_.containersOf(job);
  return !containers.empty() &&
         awaitsHealth(job.asked, containers.front()->second.health, time, now);
}

Clock Dispatcher::advance(Clock clock, int64_t now, std::vector<Run>& missed) {
  settle(clock.due);
  const int64_t through = doneThrough(clock, now);
  clock.through = through;
  const std::map<std::string, int64_t> wereAbsent = std::exchange(clock.absent, absentNodes(clock));
  std::map<std::string, int64_t> newest;
  for (const auto& [id, job] : jobs_.all()) {
    if (absentSince(job, clock.absent)) continue;
    const int64_t after = std::min(through, absentSince(job, wereAbsent).value_or(through));
    const std::optional<int64_t> time =
        lastDueTime(job.asked.schedule, std::max(after, job.since), now);
    if (!time) continue;
    clock.through = now;
    if (!job.isStopped) clock.due.push_back({id, newest[id] = *time});
  }
  std::erase_if(clock.due, [&](DueRun& each) {
    const Job* job = jobs_.find(each.job);
    if (!job) return clock.absent.empty() || now - each.time > awaitAbsentSeconds;
    if (job->isStopped) return true;
    const Run run = scheduledRun(each.job, each.time);
    const auto tried = tried_.find(run.id);
    if (tried != tried_.end() && tried->second.attempt == Attempt::starting) return false;
    const bool isOfOtherSchedule = job->asked.schedule.nextAfter(each.time - 1, 0) != each.time;
    if (isOfOtherSchedule && each.node.empty()) return true;
    const bool isOvertaken = newest.contains(each.job) && newest[each.job] > each.time;
    if (isOvertaken || isMissed(job->asked, each.time, now)) {
      const bool hasError = tried != tried_.end() && !tried->second.error.empty();
      const bool lacksContainer = job->isCommand() && commands_.nodeFor(*job).empty();
      missed.push_back(endedRun(run, state::missed,
                                hasError ? "it could not be started: " + tried->second.error
                                : lacksContainer
                                    ? "no container was running"
                                    : "its node or engine was away, a snapshot was stopping its "
                                      "container, or the cluster had no quorum"));
      return true;
    }
    if (job->isCommand() && each.node.empty() && !awaitsContainer(*job, each.time, now)) {
      each.node = commands_.nodeFor(*job, tried == tried_.end() ? "" : tried->second.node);
      fresh_.insert(run.id);
    }
    return false;
  });
  return clock;
}

base::Task<> Dispatcher::reconcile() {
  if (jobs_.all().empty() || !context_.leadership.hasQuorum()) co_return;
  // A job whose container is not known yet would lose its time.
  if (!context_.leadership.isSynced(context_.leadership.enteredAt() + std::chrono::seconds(10)))
    co_return controller_.wakeAfter(base::milliseconds(250));
  const int64_t now = base::unixTime();
  Clock clock;
  std::vector<Run> missed;
  const auto change = [&](std::optional<Clock>& stored) {
    missed.clear();
    clock = advance(stored.value_or(Clock()), now, missed);
    return std::exchange(stored, clock).value_or(Clock()) != clock;
  };
  std::optional<Clock> known = context_.store.get(clockKind);
  if (change(known)) co_await context_.store.update(clockKind, "", change, catalog::Wait::quorum);
  history_.save(missed);
  dispatch(clock);
  wakeForNext(std::max(now, clock.through));
}

void Dispatcher::dispatch(const Clock& clock) {
  std::map<std::string, Tried> current;
  std::map<std::pair<std::string, bool>, std::vector<Run>> byNode;
  std::vector<std::pair<Job, Run>> ofServices;
  for (const DueRun& each : clock.due) {
    Run run = scheduledRun(each.job, each.time);
    const Job* job = jobs_.find(each.job);
    const auto tried = tried_.find(run.id);
    if (tried != tried_.end()) {
      const Tried& last = current[run.id] = tried->second;
      if (last.attempt == Attempt::starting || last.attempt == Attempt::started ||
          context_.loop.now() < last.at + startAgainAfter)
        continue;
    }
    if (!job || (job->isCommand() && each.node.empty())) continue;
    current[run.id] = {Attempt::starting, context_.loop.now()};
    if (job->isCommand()) {
      const bool isFresh = fresh_.contains(run.id);
      byNode[{each.node, isFresh}].push_back(std::move(run));
    } else {
      ofServices.emplace_back(*job, std::move(run));
    }
  }
  tried_ = std::move(current);
  fresh_.clear();
  if (std::ranges::any_of(clock.due,
                          [this](const DueRun& each) { return jobs_.find(each.job) != nullptr; }))
    controller_.wakeAfter(startAgainAfter);
  for (auto& [key, runs] : byNode)
    controller_.spawn(startCommands(key.first, std::move(runs), key.second));
  for (auto& [job, run] : ofServices)
    controller_.spawn(startService(std::move(job), std::move(run)));
}

// An unreachable node may have started a run at an earlier request.
base::Task<> Dispatcher::startCommands(std::string node, std::vector<Run> runs, bool areFresh) {
  const CommandRuns::Started started = co_await commands_.startOn(node, runs);
  const bool isDeclined = started.isKnown || (started.isUnreachable && areFresh);
  for (const Run& run : runs) {
    const Attempt otherwise = isDeclined ? Attempt::declined : Attempt::unknown;
    tried_[run.id] = {started.taken.contains(run.id) ? Attempt::started : otherwise,
                      context_.loop.now(), started.error, node};
  }
  controller_.wake();
}

base::Task<> Dispatcher::startService(Job job, Run run) {
  try {
    co_await services_.start(std::move(job), run);
    tried_[run.id] = {Attempt::started, context_.loop.now()};
  } catch (const std::exception& error) {
    tried_[run.id] = {Attempt::unknown, context_.loop.now(), error.what()};
  }
  controller_.wake();
}

void Dispatcher::wakeForNext(int64_t after) {
  int64_t next = after + longestSleep.count();
  for (const auto& [id, job] : jobs_.all())
    next = std::min(next, job.asked.schedule.nextAfter(std::max(after, job.since), 0));
  const base::milliseconds left(next * 1000 - base::unixTime<base::milliseconds>());
  controller_.wakeAfter(std::clamp<base::milliseconds>(left, base::milliseconds(1), longestSleep));
}

}  // namespace cron
