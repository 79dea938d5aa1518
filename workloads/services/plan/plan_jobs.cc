// Jobs: every place is to have one task that ends well, once for each version of the service.

#include <algorithm>
#include <utility>

#include "workloads/services/plan/places.h"

namespace services {

Plan planJob(const Service& service, const Places& all, const PlanNodes& nodes, Instant now,
             uint64_t kept) {
  using What = Order::What;
  Plan plan;
  Places places = all;
  if (isGlobal(service.asked.mode)) {
    for (const auto& [id, node] : nodes) {
      if (node.takes) places.try_emplace({0, id});
    }
  } else {
    for (uint64_t slot = 1; slot <= service.asked.replicas; slot++) places.try_emplace({slot, ""});
  }
  uint64_t under = 0, most = isGlobal(service.asked.mode) ? UINT64_MAX : service.asked.concurrency;
  // Between its runs, a scheduled job gets no task except one that is created as completed.
  const bool isIdle = service.asked.isScheduled && !service.run.isActive && !service.isCompleted;
  const bool mayLackTasks =
      service.run.isActive && std::ranges::any_of(nodes, [](const auto& each) {
        return !each.second.hasReported && !each.second.isLost;
      });
  // The run does not store its nodes, so any node without a task may be one whose container is
  // gone.
  const auto hasRun = [&service](const auto& each) {
    return std::ranges::any_of(each.second.tasks, [&service](const Task* task) {
      return task->iteration == service.iteration;
    });
  };
  const bool hasLostTask =
      isGlobal(service.asked.mode) && service.run.isActive &&
      std::cmp_less(std::ranges::count_if(all, hasRun), service.run.placedSlots);
  std::vector<PlaceKey> open;
  for (auto& [key, place] : places) {
    auto isOfNow = [&](const Task* task) { return task->iteration == service.iteration; };
    auto isLost = [&](const Task* task) {
      auto node = nodes.find(task->node);
      return !task->node.empty() && (node == nodes.end() || node->second.isLost);
    };
    // The task of an earlier run leaves a place on a node that may have been drained since.
    const auto own = nodes.find(key.second);
    const bool isEligible = !service.asked.isScheduled || !isGlobal(service.asked.mode) ||
                            (own != nodes.end() && own->second.takes);
    Place latest;
    for (const Task* each : place.tasks) {
      if (!isOfNow(each) || key.first > service.asked.replicas) {
        plan.orders.push_back({.what = What::remove, .task = each->id});
      } else if (isLive(*each) &&
                 (isLost(each) || isIdle || (!isEligible && each->state == State::pending))) {
        plan.orders.push_back({.what = What::stop, .task = each->id});
      } else {
        latest.tasks.push_back(each);
      }
    }
    if (key.first > service.asked.replicas || isIdle) continue;
    // The run that a scheduled one replaces ends first.
    const auto isStopping = [&](const Task* task) {
      return !isOfNow(task) && task->state == State::running && !isLost(task);
    };
    if (service.run.isActive && std::ranges::any_of(place.tasks, isStopping)) {
      under++;
      continue;
    }
    auto is = [&](auto fits) {
      return std::any_of(latest.tasks.begin(), latest.tasks.end(), fits);
    };
    if (is([](const Task* task) { return task->state == State::complete; })) continue;
    if (is([](const Task* task) { return isLive(*task); })) {
      under++;
      continue;
    }
    // The slot's task may be on a node that has not reported since a restart.
    if (mayLackTasks && latest.tasks.empty() && key.first > 0 &&
        key.first <= service.run.placedSlots) {
      under++;
      continue;
    }
    bool hasEnded = !latest.tasks.empty() && isWanted(*latest.tasks.front());
    if (!hasEnded) {
      if (isEligible && !hasLostTask && !isRunOnce(service, key.first, place)) open.push_back(key);
      continue;
    }
    std::optional<Instant> again = restartOf(service.asked.restart, latest, true);
    if (!again) continue;
    under++;
    if (Instant due = creationTime(service, service.revision, latest); now < due) {
      plan.next = std::min(plan.next, due);
      continue;
    }
    plan.orders.push_back({What::make, "", key.first, key.second, *again, false});
    if (*again > now) plan.next = std::min(plan.next, *again);
  }
  for (const PlaceKey& key : open) {
    if (under++ >= most) break;
    plan.orders.push_back({What::make, "", key.first, key.second, Instant(0), false});
  }
  forgetOld(service, all, kept, plan.orders);
  return plan;
}

}  // namespace services
