#include "workloads/services/plan/places.h"

#include <algorithm>
#include <tuple>

namespace services {
namespace {

// The next plan goes by what has become of the last ones.
constexpr uint64_t leastKept = 2;
constexpr Instant shortestBackoff = std::chrono::seconds(1),
                  longestBackoff = std::chrono::minutes(1);
constexpr Instant takesTasksWithin = std::chrono::seconds(5);  // a node that has come up

const UpdatePolicy& policyInForce(const Service& service) {
  return service.status.isRollback() ? service.asked.rollback : service.asked.update;
}

// Returns whether a task of a start-first update has ended while the earlier version still served,
// or by itself within the monitor period.
bool failedToTakeOver(const Service& service, const Task& task, const Place& place) {
  const UpdatePolicy& policy = policyInForce(service);
  if (!policy.startsFirst || task.revision != service.revision || !isOver(task.state)) return false;
  if (!isFinishedStep(service, task) && isWanted(task) && task.changed < task.ran + policy.monitor)
    return true;
  return task.ran.count() == 0 || std::ranges::any_of(place.tasks, [&task](const Task* each) {
           const bool hasOutlived =
               isLive(*each) || (isWanted(*each) && each->changed > task.changed);
           return each->revision != task.revision && (hasOutlived || each->created > task.created);
         });
}

// Returns whether a later task of another version has served in the slot, as after a rollback.
bool isSuperseded(const Service& service, const Task& task, const Place& place) {
  return isOver(task.state) && std::ranges::any_of(place.tasks, [&](const Task* each) {
           const Instant monitor = each->revision == service.revision
                                       ? policyInForce(service).monitor
                                       : service.asked.update.monitor;
           const bool hasServed = each->state == State::running ||
                                  (each->ran.count() != 0 && each->changed >= each->ran + monitor);
           return each->revision != task.revision && each->created > task.created && hasServed;
         });
}

}  // namespace

Places placesOf(const Service& service, std::span<const Task* const> tasks) {
  Places places;
  for (const Task* each : tasks) {
    if (each->desired == Desired::remove) continue;
    bool isGlobalOne = isGlobal(service.asked.mode);
    PlaceKey key(isGlobalOne ? 0 : each->slot, isGlobalOne ? each->node : std::string());
    places[key].tasks.push_back(each);
  }
  for (auto& [key, place] : places) {
    std::sort(place.tasks.begin(), place.tasks.end(), [](const Task* one, const Task* other) {
      return std::pair(one->created, one->id) > std::pair(other->created, other->id);
    });
  }
  return places;
}

bool isFollowed(const RestartPolicy& policy, bool isOfJob, bool hasFailed, uint64_t attempts) {
  using Condition = RestartPolicy::Condition;
  bool onlyFailed = isOfJob || policy.condition == Condition::onFailure;
  bool isOften = policy.maxAttempts > 0 && attempts > policy.maxAttempts;
  return policy.condition != Condition::none && !isOften && (hasFailed || !onlyFailed);
}

std::optional<Instant> restartOf(const RestartPolicy& policy, const Place& place, bool isOfJob) {
  const Task& last = *place.tasks.front();
  auto attempts = std::count_if(place.tasks.begin(), place.tasks.end(), [&](const Task* each) {
    bool isRecent = policy.window.count() == 0 || each->created + policy.window >= last.changed;
    return each->revision == last.revision && each->iteration == last.iteration && isRecent;
  });
  bool hasFailed = last.state != State::complete;
  if (!isFollowed(policy, isOfJob, hasFailed, static_cast<uint64_t>(attempts))) return std::nullopt;
  return last.changed + policy.delay;
}

bool wasPlaced(const Task& task) {
  return !task.node.empty() && task.state != State::rejected;
}

bool isRunOnce(const Service& service, uint64_t slot, const Place& place) {
  if (!service.run.isActive || service.asked.restart.condition != RestartPolicy::Condition::none)
    return false;
  return (slot > 0 && slot <= service.run.placedSlots) ||
         std::ranges::any_of(place.tasks, [&service](const Task* each) {
           return each->iteration == service.iteration && wasPlaced(*each);
         });
}

bool hasGivenUp(const Service& service, const Places& places) {
  const bool isOfJob = isJob(service.asked.mode);
  return std::ranges::any_of(places, [&](const auto& each) {
    const Task& last = *each.second.tasks.front();
    const bool hasFailed =
        last.state == State::failed ||
        (last.state == State::complete && !isOfJob && !isFinishedStep(service, last));
    return hasFailed && last.revision == service.revision && last.iteration == service.iteration &&
           each.first.first <= service.asked.replicas &&
           !restartOf(service.asked.restart, each.second, isOfJob);
  });
}

std::string revisionToRun(const Service& service, const Places& places) {
  if (!service.status.isPaused()) return service.revision;
  // After a restart of all nodes, tasks are known by their containers, without their run times.
  // A rollback moves its template to the front, although the newest task is of the failed one.
  const auto rankOf = [&service](const Task& task) {
    const auto own = std::ranges::find(service.templates, task.revision, &Template::revision);
    return std::tuple(task.ran.count() != 0, service.templates.end() - own, task.created);
  };
  const Task* latest = nullptr;
  for (const auto& [key, place] : places) {
    for (const Task* each : place.tasks) {
      if (failedToTakeOver(service, *each, place) || isSuperseded(service, *each, place)) continue;
      const bool mayHaveStarted = !each->container.empty() && each->state != State::rejected;
      if (each->revision == service.revision && mayHaveStarted) return service.revision;
      if (each->ran.count() == 0 && (!mayHaveStarted || each->state < State::starting)) continue;
      if (!latest || rankOf(*each) > rankOf(*latest)) latest = each;
    }
  }
  // A step that has succeeded must not run again.
  if (latest && service.asked.isStep && latest->state == State::complete) return service.revision;
  const bool isKnown =
      latest && std::ranges::count(service.templates, latest->revision, &Template::revision) > 0;
  return isKnown ? latest->revision : service.revision;
}

Instant creationTime(const Service& service, const std::string& revision, const Place& place,
                     Instant nodeUp) {
  auto isRejected = [&](size_t age) {
    const Task* task = age < place.tasks.size() ? place.tasks[age] : nullptr;
    return task && task->state == State::rejected && isWanted(*task) &&
           task->revision == revision && task->iteration == service.iteration;
  };
  if (!isRejected(0)) return Instant(0);
  const Task& last = *place.tasks[0];
  // The history is too short to count the rejections, but it shows the previous pause.
  Instant previous = isRejected(1) ? last.created - place.tasks[1]->changed : Instant(0);
  if (nodeUp.count() != 0 && last.created < nodeUp + takesTasksWithin) previous = Instant(0);
  Instant backoff = std::clamp(2 * previous, shortestBackoff, longestBackoff);
  return last.changed + std::max(backoff, service.asked.restart.delay);
}

void forgetOld(const Service& service, const Places& places, uint64_t kept,
               std::vector<Order>& orders) {
  uint64_t most = std::max({kept, leastKept, service.asked.restart.maxAttempts + 1});
  for (const auto& [key, place] : places) {
    uint64_t ended = 0;
    for (const Task* each : place.tasks) {
      bool isForRollback = service.asked.keepsOld && each->state == State::shutdown &&
                           each->revision != service.revision;
      bool isKept =
          isForRollback || !isOver(each->state) || each->state == State::complete || ended++ < most;
      if (!isKept) orders.push_back({.what = Order::What::remove, .task = each->id});
    }
  }
}

}  // namespace services
