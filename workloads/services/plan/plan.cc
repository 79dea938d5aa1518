#include "workloads/services/plan/plan.h"

#include <algorithm>
#include <utility>

#include "workloads/services/plan/places.h"
#include "workloads/services/plan/scale_down.h"
#include "workloads/services/spec/task_volumes.h"

namespace services {
namespace {

using What = Order::What;
using Status = UpdateStatus::State;
using std::chrono::seconds;

// A new task waits for the one that it replaces for so long at most, as in swarm mode.
constexpr Instant stopWait = seconds(60);
// For so long the first tasks of an update have to run before others follow: most that are bad end
// at once.
constexpr Instant firstRun = seconds(1);
// By then a task was tried again on a node that has room by now.
constexpr Instant findsRoom = seconds(3);

bool isRunning(const Task* task) {
  return isWanted(*task) && task->state == State::running;
}

// Of one that does not run yet: its last step, or when the present driver took it over.
Instant waitsSince(const Task& task) {
  return std::max(task.created, task.changed);
}

class Planner {
 public:
  Planner(const Service& service, Places places, const PlanNodes& nodes, Instant now, uint64_t kept,
          bool staysWithData)
      : service_(service),
        places_(std::move(places)),
        revision_(revisionToRun(service, places_)),
        nodes_(nodes),
        now_(now),
        kept_(kept),
        staysWithData_(staysWithData) {
    bool isBack = service.status.isRollback();
    policy_ = isBack ? service.asked.rollback : service.asked.update;
    // On one host two of them cannot have the same port.
    for (const ServicePort& each : service.asked.ports)
      policy_.startsFirst = policy_.startsFirst && !each.onHost;
    hasOneWriter_ = !policy_.startsFirst && hasExclusiveData(service);
    for (const auto& [key, place] : places_)
      running_ += std::any_of(place.tasks.begin(), place.tasks.end(), isRunning);
    trial_ = isProven() ? Instant(0) : firstRun;
    isUnverified_ = isVersionUnverified();
  }

  Plan run() {
    choosePlaces();
    const bool isPartlyUpdated = service_.status.isPaused() && revision_ == service_.revision;
    for (const auto& [key, place] : places_) {
      // A slot that a paused update has not reached keeps its version.
      if (isPartlyUpdated) revision_ = revisionToRun(service_, {{key, place}});
      settle(key, place);
    }
    update();
    const bool mayMove = service_.asked.rebalancesAfter && !staysWithData_ && !hasOneWriter_;
    if (mayMove && plan_.orders.empty() && !plan_.status)
      planMove(service_, places_, nodes_, now_, plan_);
    forgetKept();
    forgetOld(service_, places_, kept_, plan_.orders);
    return std::move(plan_);
  }

 private:
  const PlanNode& node(const std::string& id) const {
    static const PlanNode gone{.isLost = true, .keeps = false, .takes = false};
    auto known = nodes_.find(id);
    return known == nodes_.end() ? gone : known->second;
  }
  bool isHere(const Task& task) const {
    return isLive(task) && (task.node.empty() || !node(task.node).isLost);
  }
  bool isLeaving(const Task& task) const {
    return !task.node.empty() && (!node(task.node).keeps || isEvicted(task));
  }
  bool isEvicted(const Task& task) const { return node(task.node).evicted.contains(task.id); }
  // Whether its node has changed, as by a drain, and not the service, whose new rules may be wrong.
  bool isExpelled(const Task& task) const {
    return isLeaving(task) && task.revision == revision_ &&
           task.constraints == constraintsHash(service_.asked);
  }
  bool isCurrent(const Task& task) const { return task.revision == revision_ && !isLeaving(task); }
  void lookAt(Instant when) {
    if (when > now_) plan_.next = std::min(plan_.next, when);
  }
  // Orders a new task, unless the pause after a rejection still lasts.
  void makeWhenDue(const PlaceKey& key, Instant notBefore, bool waits) {
    Instant nodeUp{0};
    for (const auto& each : nodes_) nodeUp = std::max(nodeUp, each.second.upSince);
    if (const Instant due = creationTime(service_, revision_, places_.at(key), nodeUp); now_ < due)
      return lookAt(due);
    lookAt(notBefore);
    if (const Task* kept = keptFor(places_.at(key))) {
      plan_.orders.push_back({What::revive, kept->id, key.first, key.second, notBefore, waits});
      return;
    }
    plan_.orders.push_back({What::make, "", key.first, key.second, notBefore, waits, revision_});
  }
  void stop(const Task& task) {
    if (isWanted(task)) plan_.orders.push_back({.what = What::stop, .task = task.id});
  }

  // The one that a rollback starts again, with what is in its container; mostly there is none.
  const Task* keptFor(const Place& place) const {
    if (!service_.asked.keepsOld || service_.status.state != Status::rollbackStarted)
      return nullptr;
    for (const Task* each : place.tasks) {
      if (each->revision != service_.revision) continue;
      bool isKept = each->state == State::shutdown && each->ran.count() != 0 && isCurrent(*each) &&
                    !node(each->node).isLost;
      return isKept ? each : nullptr;
    }
    return nullptr;
  }

  void forgetKept() {
    const UpdateStatus& status = service_.status;
    if (!service_.asked.keepsOld || status.isUnderWay() || status.isPaused()) return;
    for (const auto& [key, place] : places_) {
      for (const Task* each : place.tasks) {
        if (each->state != State::shutdown || each->revision == service_.revision) continue;
        Instant until = std::max(each->changed, status.completed) + *service_.asked.keepsOld;
        lookAt(until);
        if (now_ >= until) plan_.orders.push_back({.what = What::remove, .task = each->id});
      }
    }
  }

  // It finds no room, not even what its place has freed, and enough others run: nothing waits for
  // it.
  bool isSpare(const Task& task, const Place& place) {
    if (running_ < service_.asked.leastReplicas || task.state != State::pending) return false;
    Instant since = task.created;
    for (const Task* each : place.tasks) {
      if (each == &task) continue;
      if (!isOver(each->state)) return false;
      since = std::max(since, each->changed);
    }
    lookAt(since + findsRoom);
    return !task.error.empty() && now_ >= since + findsRoom;
  }

  // Whether a task of this update has run for a while.
  bool isProven() const {
    for (const auto& [key, place] : places_) {
      for (const Task* each : place.tasks) {
        bool isOfUpdate =
            each->revision == service_.revision && each->created >= service_.status.started;
        if (isOfUpdate && each->state == State::running && now_ >= each->ran + firstRun)
          return true;
      }
    }
    return false;
  }

  // Whether another version or placement still serves, and no task of this one has run for the
  // monitor period.
  bool isVersionUnverified() {
    if (policy_.maxFailureRatio > 0 || policy_.onFailure == UpdatePolicy::OnFailure::goOn)
      return false;
    bool hasOther = false;
    for (const auto& [key, place] : places_) {
      for (const Task* each : place.tasks) {
        if (isFinishedStep(service_, *each)) return false;
        if (!isRunning(each)) continue;
        if (each->revision != service_.revision || (isLeaving(*each) && !isExpelled(*each))) {
          hasOther = true;
        } else if (now_ >= verifiesVersionAt(*each)) {
          return false;
        }
      }
    }
    return hasOther;
  }
  Instant verifiesVersionAt(const Task& task) const {
    return task.ran + std::max(policy_.monitor, firstRun);
  }

  // An update that continues after a failure first waits for the tasks that it has left behind.
  bool isFromEarlierAttempt(const Task& task, const Place& place) const {
    return isUnverified_ && &task == place.tasks.front() && task.revision == service_.revision &&
           task.created < service_.status.started;
  }

  void choosePlaces() {
    if (isGlobal(service_.asked.mode)) {
      for (const auto& [id, each] : nodes_) {
        if (each.takes) places_.try_emplace({0, id});
      }
      return;
    }
    if (places_.size() > service_.asked.replicas) dropPlaces();
    for (uint64_t slot = 1; places_.size() < service_.asked.replicas; slot++)
      places_.try_emplace({slot, ""});
  }

  void dropPlaces() {
    const bool mayBeBroken = isUnverified_ || service_.status.state == Status::paused;
    for (const PlaceKey& key : surplusPlaces(service_, places_, nodes_, mayBeBroken)) {
      for (const Task* each : places_.at(key).tasks)
        plan_.orders.push_back({.what = What::remove, .task = each->id});
      places_.erase(key);
    }
  }

  // Everything but what an update does.
  void settle(const PlaceKey& key, const Place& place) {
    std::vector<const Task*> here;
    for (const Task* each : place.tasks) {
      if (isHere(*each)) here.push_back(each);
      bool isGone = isLive(*each) && !isHere(*each) && key.first != 0;
      if (isGone) stop(*each);
    }
    if (isMoving(here)) return;
    auto best = std::find_if(here.begin(), here.end(), [this](const Task* each) {
      return isCurrent(*each) && each->state == State::running;
    });
    if (best == here.end())
      best = std::find_if(here.begin(), here.end(),
                          [this](const Task* each) { return isCurrent(*each); });
    if (best != here.end()) return keep(**best, place, here);
    if (key.first == 0 && !node(key.second).keeps) {
      for (const Task* each : here) stop(*each);
      // A task that has ended no longer counts as missing on a node that is not eligible.
      const Task* last = place.tasks.empty() ? nullptr : place.tasks.front();
      if (last && isOver(last->state) && !isFinishedStep(service_, *last)) stop(*last);
      return;
    }
    if (here.empty()) return fill(key, place);
    // If the service's new rules exclude a node, an update moves the task.
    const bool mustLeave = std::ranges::all_of(here, [this](const Task* each) {
      return isExpelled(*each) || isEvicted(*each) || node(each->node).isDrained;
    });
    if (mustLeave) {
      makeWhenDue(key, Instant(0), hasOneWriter_ || isEvicted(*here.front()));
      inFlight_++;
    } else if (key.first != 0 || !node(key.second).isPaused) {
      // As in swarm mode, a paused node keeps its task of a global service.
      outdated_.push_back(key);
    }
  }

  // Whether the later of two is to relieve one that runs (planMove), and may still do so.
  bool isMoving(const std::vector<const Task*>& here) {
    if (!service_.asked.rebalancesAfter || here.size() != 2) return false;
    const Task &next = *here[0], &old = *here[1];
    if (!isCurrent(next) || !isCurrent(old) || !isRunning(&old)) return false;
    if (next.state == State::pending && !next.error.empty()) return false;
    Instant until =
        isRunning(&next) ? next.ran + firstRun : waitsSince(next) + service_.asked.progressDeadline;
    lookAt(until);
    return now_ < until;
  }

  // There is the one that should be there: the others go, as soon as it takes over.
  void keep(const Task& task, const Place& place, const std::vector<const Task*>& here) {
    bool runs = task.state == State::running, othersEnd = true;
    const bool isPrepared = task.state >= State::ready;
    const bool relieves =
        std::ranges::any_of(here, [&](auto* each) { return each != &task && isLeaving(*each); });
    // The load balancers learn of a new task a moment after it has started.
    const Instant takesOverAt = task.ran + (relieves ? firstRun : trial_);
    bool takesOver = runs && now_ >= takesOverAt;
    const bool goesFirst = (policy_.startsFirst || relieves) && task.desired != Desired::ready;
    const bool hasNoNode = task.state == State::pending && !task.error.empty();
    // With io.drover.scale.min, the update may leave a slot empty for lack of room.
    const bool isDispensable = hasNoNode && running_ > service_.asked.leastReplicas;
    for (const Task* each : place.tasks) {
      // A lost host may return with the old task still running, and two must not share a volume.
      bool isLost = !each->node.empty() && node(each->node).isLost &&
                    (!staysWithData_ || (!task.node.empty() && task.node != each->node));
      if (each == &task || isOver(each->state) || isLost) continue;
      othersEnd = false;
      // It has to go though there is nowhere else to be.
      const bool isStranded = isEvicted(*each) || (hasNoNode && isExpelled(*each));
      const bool givesWay = !goesFirst && (isPrepared || isDispensable);
      if (takesOver || givesWay || isStranded || each->state < State::starting) stop(*each);
    }
    // It was to relieve one that has ended meanwhile, and its node has no room: any other will do.
    if (task.slot && !task.node.empty() && hasNoNode) stop(task);
    if (task.desired == Desired::ready) {
      bool isDue = othersEnd || (isPrepared && now_ >= waitsSince(task) + stopWait);
      if (staysWithData_ || hasOneWriter_) isDue = othersEnd && task.state == State::ready;
      if (isDue && now_ >= task.notBefore)
        plan_.orders.push_back({.what = What::start, .task = task.id});
      lookAt(isDue ? task.notBefore : waitsSince(task) + stopWait);
    }
    lookAt(runs ? takesOverAt : task.notBefore);
    bool isOfUpdate = task.created >= service_.status.started;
    (isOfUpdate ? updated_ : updatedBefore_)++;
    if (isFromEarlierAttempt(task, place) && !isSpare(task, place)) {
      awaitsVerification_ = true;
      if (runs) lookAt(verifiesVersionAt(task));
    }
    if (!isOfUpdate || isSpare(task, place)) return;
    bool isDone = runs && othersEnd && now_ >= task.ran + std::max(policy_.delay, trial_);
    if (!isDone) inFlight_++;
    if (runs) {
      lookAt(task.ran + std::max(policy_.delay, trial_));
      watchedUntil_ = std::max(watchedUntil_, task.ran + std::max(policy_.monitor, policy_.delay));
    }
  }

  // Whether one that gives way has not ended yet, as when its node does not answer.
  bool isAwaited(const Place& place) const {
    // The volume's node may return with a task of which nothing is known yet.
    if (staysWithData_) return true;
    return !policy_.startsFirst &&
           std::any_of(place.tasks.begin(), place.tasks.end(), [this](const Task* each) {
             return each->desired == Desired::shutdown && !isOver(each->state) &&
                    !node(each->node).isLost;
           });
  }

  // False if the earlier version's last task has ended by itself, as a migration that has failed.
  bool wasStoppedForUpdate(const Place& place) const {
    const auto last = std::ranges::find(place.tasks, revision_, &Task::revision);
    return last != place.tasks.end() &&
           ((*last)->state == State::shutdown || (!isWanted(**last) && !isOver((*last)->state)));
  }

  // Nobody is there.
  void fill(const PlaceKey& key, const Place& place) {
    if (key.first == 0 && !node(key.second).takes) {
      // A paused node gets no other task, so neither the counts nor a deploy wait for it, unless
      // the service has no other node.
      const Task* last = place.tasks.empty() ? nullptr : place.tasks.front();
      if (last && node(key.second).upSince.count() != 0 && isOver(last->state) &&
          !isFinishedStep(service_, *last) &&
          std::ranges::any_of(nodes_, [](const auto& each) { return each.second.takes; }))
        stop(*last);
      return;
    }
    bool hasEnded = !place.tasks.empty() && isWanted(*place.tasks.front()) &&
                    isOver(place.tasks.front()->state);
    // The update ends with this plan, and the next one chooses the version.
    if (hasEnded && policy_.startsFirst && service_.status.isUnderWay() && tooManyFailed()) return;
    std::optional<Instant> again = Instant(0);
    if (hasEnded) again = restartOf(service_.asked.restart, place, false);
    // The earlier version returns at once after one that has failed, whatever the restart policy
    // is.
    const bool returns =
        revision_ != service_.revision || service_.status.state == Status::rollbackStarted;
    if (returns && wasStoppedForUpdate(place) && place.tasks.front()->revision != revision_)
      again = Instant(0);
    // The restart policy has given up on this revision only, so an update still replaces the task.
    if (!again && place.tasks.front()->revision != service_.revision) outdated_.push_back(key);
    if (!again) return;
    makeWhenDue(key, *again, isAwaited(place));
    awaitsVerification_ |=
        isUnverified_ && hasEnded && place.tasks.front()->created < service_.status.started;
    if (!place.tasks.empty() &&
        (returns || place.tasks.front()->created >= service_.status.started))
      inFlight_++;
  }

  // Replaces what another spec has made, a few at a time.
  void update() {
    const UpdateStatus& status = service_.status;
    if (status.isPaused()) return;
    if (!status.isUnderWay()) {
      if (outdated_.empty()) return;
      plan_.status = {Status::updating, now_, Instant(0), "update in progress", outdated_.size()};
      inFlight_ = 0;
    } else if (const Task* failed = tooManyFailed()) {
      return giveUp(*failed);
    }
    if (awaitsVerification_) return;
    bool isTrial = service_.asked.canaries > updatedBefore_ && !status.isRollback();
    uint64_t left = service_.asked.canaries - std::min(service_.asked.canaries, updated_);
    for (const PlaceKey& key : outdated_) {
      if (policy_.parallelism != 0 && inFlight_ >= policy_.parallelism) return;
      if (isTrial && left-- == 0) break;
      inFlight_++;
      // The old task runs until keep() finds the new one prepared.
      makeWhenDue(key, Instant(0), !policy_.startsFirst);
    }
    if (isTrial && status.isUnderWay() && !outdated_.empty() && inFlight_ == 0) return endTrial();
    bool isOver = status.isUnderWay() && outdated_.empty() && inFlight_ == 0;
    if (!isOver) return;
    lookAt(watchedUntil_);
    if (now_ < watchedUntil_) return;
    plan_.status = status;
    plan_.status->completed = now_;
    plan_.status->state = status.isRollback() ? Status::rollbackCompleted : Status::completed;
    plan_.status->message = status.isRollback() ? "rollback completed" : "update completed";
  }

  // The first ones have done well. It goes on when the service is updated again.
  void endTrial() {
    lookAt(watchedUntil_);
    if (now_ < watchedUntil_) return;
    plan_.status = service_.status;
    plan_.status->state = Status::paused;
    plan_.status->message =
        "update paused after " + std::to_string(updated_) + " of " +
        std::to_string(places_.size()) +
        " tasks (io.drover.update.canary); update the service again to continue";
  }

  // One of them, if there are.
  const Task* tooManyFailed() {
    if (policy_.onFailure == UpdatePolicy::OnFailure::goOn) return nullptr;
    const Task* last = nullptr;
    uint64_t failures = 0;
    for (const auto& [key, place] : places_) {
      for (const Task* each : place.tasks) {
        bool isOfUpdate =
            each->revision == service_.revision && each->created >= service_.status.started;
        const bool isLeft = isFromEarlierAttempt(*each, place);
        if ((!isOfUpdate && !isLeft) || !isWanted(*each)) continue;
        if (isSpare(*each, place)) continue;
        // A task that was to start first and has exited cannot take over from the one that runs.
        if (service_.asked.isStep && each->state == State::complete &&
            (!policy_.startsFirst || std::ranges::none_of(place.tasks, isRunning)))
          continue;
        bool hasEnded = isOver(each->state) &&
                        (each->ran.count() == 0 || each->changed < each->ran + policy_.monitor);
        // The cause may have been removed since, so its successor decides, if it gets one.
        if (isLeft)
          hasEnded = std::ranges::none_of(place.tasks, [](auto* task) { return isLive(*task); }) &&
                     !restartOf(service_.asked.restart, place, false);
        const Instant deadline =
            std::max(waitsSince(*each), service_.status.started) + service_.asked.progressDeadline;
        bool isLate = !isOver(each->state) && each->ran.count() == 0;
        if (isLate) lookAt(deadline);
        isLate = isLate && now_ >= deadline;
        if (!hasEnded && !isLate) continue;
        failures++;
        last = each;
      }
    }
    double all = static_cast<double>(std::max<uint64_t>(service_.status.places, 1));
    return static_cast<double>(failures) / all > policy_.maxFailureRatio ? last : nullptr;
  }

  void giveUp(const Task& task) {
    const std::string why = std::string(UpdateStatus::dueToFailure) + task.id;
    UpdateStatus status = service_.status;
    if (status.isRollback()) {
      status.state = Status::rollbackPaused;
      status.message = "rollback paused" + why;
    } else if (policy_.onFailure == UpdatePolicy::OnFailure::rollBack &&
               !service_.previous.empty()) {
      status = {Status::rollbackStarted, now_, Instant(0), "update rolled back" + why,
                service_.status.places};
      plan_.rollsBack = true;
    } else {
      status.state = Status::paused;
      status.message = "update paused" + why;
    }
    plan_.status = std::move(status);
  }

  const Service& service_;
  Places places_;
  std::string revision_;  // that the tasks of the place at hand should have
  const PlanNodes& nodes_;
  const Instant now_;
  const uint64_t kept_;  // tasks that have ended
  const bool staysWithData_;
  UpdatePolicy policy_;
  bool hasOneWriter_ = false;  // no two tasks of a slot may run at once
  bool isUnverified_ = false;
  bool awaitsVerification_ = false;  // the update replaces no further task for now
  Instant trial_{0};                 // for so long a new task has to run before anything goes by it
  uint64_t running_ = 0;             // places in which a task does
  Plan plan_;
  std::vector<PlaceKey> outdated_;            // whose task another spec has made
  uint64_t inFlight_ = 0;                     // places in which one task gives way to another
  uint64_t updated_ = 0, updatedBefore_ = 0;  // places that are as they should be
  Instant watchedUntil_{0};
};

}  // namespace

Plan plan(const Service& service, std::span<const Task* const> tasks, const PlanNodes& nodes,
          Instant now, uint64_t kept, bool staysWithData) {
  Places places = placesOf(service, tasks);
  if (isJob(service.asked.mode)) return planJob(service, places, nodes, now, kept);
  return Planner(service, std::move(places), nodes, now, kept, staysWithData).run();
}

}  // namespace services
