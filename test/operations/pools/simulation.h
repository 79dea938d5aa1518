#pragma once

// A mock of a cluster and of a provider around the real planner. Its nodes have 8 GiB, and its
// tasks reserve memory and go to the first node with room.

#include <criterion/criterion.h>

#include <algorithm>
#include <random>

#include "operations/pools/plan.h"

namespace test {

class Simulation {
 public:
  static constexpr uint64_t gib = uint64_t{1} << 30, nodeMemory = 8 * gib;
  static constexpr int64_t stepSeconds = 10;

  Simulation(uint64_t min, uint64_t max, unsigned long seed = 0) : random(seed) {
    pool.spec.name = "web";
    pool.spec.account.provider = "mock";
    pool.spec.min = min;
    pool.spec.max = max;
    pool.spec.cooldown = "2m";
    pool.spec.nodeMemory = nodeMemory;
    pool.id = "abcd";
    pool.size = min;
    facts.now = 1'000'000;
    facts.self = "fixed";
    facts.contentsOf = [this](const std::string& node, int64_t) {
      pools::Contents contents;
      contents.pin = pinned.contains(node) ? "has the volume data" : "";
      contents.movers.assign(countOn(node), policy());
      return contents;
    };
    addNode("fixed");
  }

  void setTasks(size_t count) { tasks.resize(count, {"", facts.now}); }
  size_t countOn(const std::string& node) const {
    return static_cast<size_t>(std::ranges::count(tasks, node, &Task::node));
  }
  bool chance(unsigned percent) { return random() % 100 < percent; }

  void run(int64_t seconds) {
    for (const int64_t end = facts.now + seconds; facts.now < end; facts.now += stepSeconds) {
      schedule();
      if (chance(faultPercent / 4)) timers = {};  // another leader
      const uint64_t before = pool.instances.size();
      pools::plan(all, facts, timers);
      cr_assert_leq(pool.instances.size(), std::max(before, pool.spec.max));
      cr_assert(pool.spec.min <= pool.size || pool.isRemoving);
      cr_assert_leq(pool.size, pool.spec.max);
      cr_assert_leq(pool.count(pools::Phase::draining), 1);
      for (const pools::Instance& each : std::vector(pool.instances)) act(each);
    }
  }

  struct Task {
    std::string node;
    int64_t since;
  };
  pools::Pools all;
  pools::Pool& pool = all["abcd"];
  pools::Facts facts;
  pools::Timers timers;
  std::vector<Task> tasks;
  uint64_t taskMemory = 3 * gib, cpuLoad = 0;  // in percent of one node
  unsigned faultPercent = 0;
  bool hostsJoin = true;
  std::set<std::string> pinned, hosts;
  std::mt19937 random;

 private:
  labels::Policy policy() const {
    labels::Policy wanted;
    wanted.reserve.memory = taskMemory;
    return wanted;
  }

  void addNode(const std::string& name) {
    pools::NodeFacts& added = facts.nodes[name];
    added.node.id = added.node.name = added.instance = name;
    added.node.has = {1'000'000'000, nodeMemory};
  }

  void schedule() {
    const auto takes = [this](const std::string& id) {
      return facts.nodes.contains(id) && facts.nodes[id].isUp &&
             facts.nodes[id].node.availability == scheduler::Availability::active;
    };
    containers_.clear();
    facts.demands.clear();
    for (Task& task : tasks) {
      if (!task.node.empty() && !takes(task.node)) task = {"", facts.now};
      for (const auto& [id, node] : facts.nodes) {
        if (task.node.empty() && takes(id) && (countOn(id) + 1) * taskMemory <= nodeMemory)
          task.node = id;
      }
      if (task.node.empty()) {
        if (facts.demands.empty()) facts.demands.push_back({"app", policy(), {}});
        facts.demands[0].pendingSince.push_back(task.since);
        continue;
      }
      scheduler::Container& container = containers_.emplace_back();
      container.id = std::to_string(containers_.size());
      container.node = task.node;
      container.reserved.memory = taskMemory;
    }
    facts.containers.clear();
    for (const scheduler::Container& each : containers_) facts.containers.push_back(&each);
    facts.members = facts.nodes.size();
    facts.liveMembers = 0;
    for (const auto& [id, node] : facts.nodes) facts.liveMembers += node.isUp ? 1 : 0;
    for (auto& [id, node] : facts.nodes) node.use = {cpuLoad / facts.liveMembers, 0};
  }

  void act(const pools::Instance& instance) {
    using enum pools::Phase;
    const std::string& name = instance.name;
    if (instance.phase == joining && hostsJoin && !chance(faultPercent)) addNode(name);
    if (instance.phase == draining || instance.isReturning)
      facts.nodes.at(name).node.availability =
          instance.isReturning ? scheduler::Availability::active : scheduler::Availability::drain;
    if ((instance.phase != creating && instance.phase != deleting) || facts.now < instance.retryAt)
      return;
    cr_assert(!instance.worker.empty() && instance.worker != name);
    pools::Outcome outcome;
    if (chance(faultPercent))
      outcome = {chance(50) ? pools::Outcome::Kind::failed : pools::Outcome::Kind::throttled, "no"};
    if (instance.phase == creating && outcome.kind != pools::Outcome::Kind::throttled)
      hosts.insert(name);  // also by a create that fails
    if (instance.phase == deleting) {
      cr_assert(!pinned.contains(name) || pool.isForced || facts.terminated.contains(name));
      cr_assert(countOn(name) == 0 || facts.terminated.contains(name));
      facts.nodes.erase(name);
      if (outcome.kind == pools::Outcome::Kind::done) hosts.erase(name);
    }
    // Otherwise the worker dies before it has stored the outcome.
    if (!chance(faultPercent)) applyOutcome(pool, name, instance.phase, outcome, facts.now);
  }

  std::vector<scheduler::Container> containers_;
};

}  // namespace test
