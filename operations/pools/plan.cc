#include "operations/pools/plan.h"

#include <algorithm>

#include "operations/pools/trial.h"

namespace pools {
namespace {

constexpr int64_t busySeconds = 5 * 60;
// A node leaves only if the CPU use of the others stays below this share of --cpu.
constexpr double cpuMargin = 0.9;
// So that no decision leaves the pool's history before every node has seen it.
constexpr uint64_t createsPerPass = 10;

// Plans one pool.
class Planner {
 public:
  Planner(Pool& pool, const Facts& facts, Timers& timers)
      : pool_(pool), facts_(facts), timers_(timers) {}

  void meetLoad(const Need& need) {
    const std::string pending = "tasks of service " + need.service + " are pending";
    const bool isBusy = pool_.spec.cpu > 0 && cpuUse() > static_cast<double>(pool_.spec.cpu);
    const std::string busy = "CPU use is above " + std::to_string(pool_.spec.cpu) + "%";
    if (need.wantsBack || isBusy) cancelDrains(need.wantsBack ? pending : busy);
    const uint64_t present = std::max(pool_.size, pool_.wanted());
    const bool isSettled = pool_.count(Phase::ready) == present;
    if (need.isOverdue) {
      pool_.resize(facts_.now, std::min(present + need.hosts, pool_.spec.max), pending);
    } else if (timers_.hasHeld("busy " + pool_.id, isBusy && isSettled, facts_.now, busySeconds) &&
               present < pool_.spec.max) {
      pool_.resize(facts_.now, present + 1, busy + " for five minutes");
    }
    if (need.exceedsMax) pool_.obstacle = pending + ", but the pool is at its maximum";
  }

  void grow() {
    if (pool_.wanted() < pool_.size) cancelDrains("the pool needs it again");
    // After a failure, a single instance shows whether the provider works.
    for (uint64_t room = pool_.failures > 0 ? 1 - std::min<uint64_t>(1, arriving())
                                            : createsPerPass;
         room > 0 && pool_.wanted() < pool_.size && pool_.instances.size() < pool_.spec.max &&
         facts_.now >= pool_.retryAt;
         room--) {
      Instance& instance = pool_.instances.emplace_back();
      instance.name =
          pool_.spec.name + "-" + pool_.id.substr(0, 4) + "-" + std::to_string(++pool_.serial);
      instance.revision = pool_.revision;
      instance.worker = facts_.self;
      enter(pool_, instance, Phase::creating, facts_.now,
            "the pool's size is " + std::to_string(pool_.size));
    }
  }

  // Removes instances beyond the pool's size. `mayDrain` is false while any node is leaving.
  void shrink(bool mayDrain) {
    const std::string reason = pool_.isRemoving
                                   ? "the pool is being removed"
                                   : "the pool's size is " + std::to_string(pool_.size);
    for (Instance& each : pool_.instances) {
      // A create that is interrupted could still produce a host after the delete.
      const bool isAtRest = each.phase == Phase::joining ||
                            (each.phase == Phase::creating && facts_.now < each.retryAt);
      if (pool_.wanted() > pool_.size && isAtRest && each.node.empty())
        enter(pool_, each, Phase::deleting, facts_.now, reason);
    }
    if (!mayDrain || pool_.count(Phase::ready) <= pool_.size) return;
    std::string obstacle;
    for (Instance* each : leastUsedFirst()) {
      const std::string why = whyItStays(*each);
      if (why.empty()) return enter(pool_, *each, Phase::draining, facts_.now, reason);
      if (obstacle.empty()) obstacle = std::string(cannotShrink) + each->nodeName + ": it " + why;
    }
    pool_.obstacle = obstacle;
  }

  void releaseIdleNode(bool mayDrain, const std::set<std::string>& busyNodes) {
    const bool isSettled = pool_.count(Phase::ready) == pool_.size && pool_.wanted() == pool_.size;
    std::vector<Instance*> idle;
    for (Instance* each : leastUsedFirst()) {
      const bool isIdleNow = isSettled && isIdle(*each) && !busyNodes.contains(each->node);
      if (timers_.hasHeld("idle " + each->name, isIdleNow, facts_.now,
                          pool_.spec.cooldownSeconds()))
        idle.push_back(each);
    }
    if (!mayDrain || pool_.size <= pool_.spec.min) return;
    for (Instance* each : idle) {
      const std::string why = whyItStays(*each);
      if (why.empty()) {
        const std::string reason =
            "node " + each->nodeName + " was idle for " + pool_.spec.cooldown;
        pool_.resize(facts_.now, pool_.size - 1, reason);
        return enter(pool_, *each, Phase::draining, facts_.now, reason);
      }
      each->message = "its node is idle, but " + why;
    }
  }

 private:
  uint64_t arriving() const { return pool_.count(Phase::creating) + pool_.count(Phase::joining); }

  void cancelDrains(const std::string& reason) {
    for (Instance& each : pool_.instances) {
      if (each.phase == Phase::draining && pool_.wanted() < pool_.spec.max)
        cancelDrain(pool_, each, facts_.now, reason);
    }
  }

  static bool isActive(const NodeFacts* node) {
    return node && node->isUp && node->node.availability == scheduler::Availability::active;
  }

  // Returns the average in percent over the pool's active nodes, or over all active nodes if it
  // has none. With `without`, it is the average after that node's load has moved to them.
  double cpuUse(const NodeFacts* without = nullptr) const {
    std::vector<const NodeFacts*> nodes;
    const auto add = [&](const NodeFacts* each) {
      if (isActive(each) && each->use && each != without) nodes.push_back(each);
    };
    for (const Instance& each : pool_.instances) add(facts_.nodeOf(each));
    if (nodes.empty()) {
      for (const auto& [id, each] : facts_.nodes) add(&each);
    }
    const auto cpusOf = [](const NodeFacts* each) {
      return static_cast<double>(each->node.has.nanoCpus);
    };
    double used = 0, available = 0;
    for (const NodeFacts* each : nodes) available += cpusOf(each);
    if (without && without->use) nodes.push_back(without);
    for (const NodeFacts* each : nodes) used += static_cast<double>(each->use->cpu) * cpusOf(each);
    return available > 0 ? used / available : 0;
  }

  // Returns the larger of the shares of CPU and memory that are reserved on the instance's node.
  double reservedShare(const Instance& instance) {
    const NodeFacts* node = facts_.nodeOf(instance);
    if (!node) return 0;
    if (reserved_.empty()) {
      for (const scheduler::Container* each : facts_.containers)
        reserved_[each->node] += each->reserved;
    }
    const auto share = [](uint64_t part, uint64_t whole) {
      return whole > 0 ? static_cast<double>(part) / static_cast<double>(whole) : 0;
    };
    const labels::Resources& reserved = reserved_[instance.node];
    return std::max(share(reserved.nanoCpus, node->node.has.nanoCpus),
                    share(reserved.memory, node->node.has.memory));
  }

  // Among equals, the oldest comes first.
  std::vector<Instance*> leastUsedFirst() {
    std::vector<std::pair<double, Instance*>> ranked;
    for (Instance& each : pool_.instances) {
      if (each.phase == Phase::ready) ranked.emplace_back(reservedShare(each), &each);
    }
    std::ranges::sort(ranked);
    std::vector<Instance*> instances;
    instances.reserve(ranked.size());
    for (const auto& [share, each] : ranked) instances.push_back(each);
    return instances;
  }

  bool isIdle(const Instance& instance) {
    const NodeFacts* node = facts_.nodeOf(instance);
    return isActive(node) && node->use && node->use->cpu < 50 && node->use->memory < 50 &&
           reservedShare(instance) < 0.5 &&
           (pool_.spec.cpu == 0 || cpuUse(node) < cpuMargin * static_cast<double>(pool_.spec.cpu));
  }

  // Completes the sentence "The node ...", or returns an empty string if the node can be drained.
  std::string whyItStays(const Instance& instance) const {
    const NodeFacts* node = facts_.nodeOf(instance);
    if (!node || !node->isUp) return "is down or has left, and its host may hold data";
    if (instance.isReturning) return "is returning to service";
    if (std::string why = whyIndispensable(facts_, instance.node); !why.empty()) return why;
    if (pool_.isForced) return {};
    if (std::string why = whyStillInDns(facts_); !why.empty() && !pool_.isRemoving) return why;
    Contents contents = facts_.contentsOf(instance.node, 0);
    if (!contents.pin.empty()) return contents.pin;
    if (pool_.isRemoving && !contents.hasContainers) return {};
    return fitsElsewhere(facts_, instance.node, std::move(contents.movers))
               ? ""
               : "has containers that fit on no other node";
  }

  Pool& pool_;
  const Facts& facts_;
  Timers& timers_;
  std::map<std::string, labels::Resources> reserved_;  // by node
};

bool isAnyNodeLeaving(const Pools& pools, const Facts& facts) {
  const auto isLeaving = [&facts](const Instance& each) {
    return !each.isWanted() && facts.nodeOf(each);
  };
  return std::ranges::any_of(pools, [&](const auto& each) {
    return std::ranges::any_of(each.second.instances, isLeaving);
  });
}

}  // namespace

void plan(Pools& pools, const Facts& facts, Timers& timers) {
  for (auto& [id, pool] : pools) {
    pool.obstacle.clear();
    for (Instance& each : pool.instances) advance(pool, each, facts, timers);
  }
  Needs needs = findNeeds(pools, facts);
  for (auto& [id, pool] : pools) {
    Planner planner(pool, facts, timers);
    const bool scales = !pool.isRemoving && !pool.spec.isPaused;
    if (scales) {
      planner.meetLoad(needs.ofPool[id]);
      planner.grow();
      planner.releaseIdleNode(!isAnyNodeLeaving(pools, facts), needs.busyNodes);
    }
    if (scales || pool.isRemoving) planner.shrink(!isAnyNodeLeaving(pools, facts));
  }
  timers.endPass();
}

}  // namespace pools
