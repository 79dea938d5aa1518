#include "operations/pools/trial.h"

#include <algorithm>

#include "workloads/scheduler/place.h"

namespace pools {
namespace {

constexpr int64_t pendingSeconds = 30;

class Trial {
 public:
  explicit Trial(const Facts& facts) : facts_(facts) {
    for (const auto& [id, each] : facts.nodes) world_.putNode(each.node);
    for (const scheduler::Container* each : facts.containers) world_.putContainer(*each);
  }

  // Places a container, and returns its node or an empty string.
  std::string place(const labels::Policy& policy, const std::string& onlyNode = {}) {
    const std::string id = "trial/" + std::to_string(++serial_);
    const scheduler::Placement placement = scheduler::place(
        policy, world_,
        {.name = id, .onlyNode = onlyNode, .overcommit = facts_.overcommit, .maxCandidates = 1});
    if (placement.candidates.empty()) return {};
    scheduler::Container container;
    container.id = id;
    container.node = placement.candidates.front().id;
    container.image = policy.image;
    container.labels = policy.labels;
    container.running = true;
    container.reserved = policy.reserve;
    for (const labels::PortRequest& each : policy.ports) {
      const size_t fixed = each.all || each.first == each.last ? each.count() : 0;
      for (size_t i = 0; i < fixed; i++)
        container.ports.push_back({static_cast<uint16_t>(each.first + i), each.protocol, each.ip});
    }
    world_.putContainer(std::move(container));
    return placement.candidates.front().id;
  }

  // Adds a host like the pool's next one, and returns its ID. If its size is unknown, all fits.
  std::string addHost(const Pool& pool) {
    scheduler::Node node;
    node.id = node.name = "host/" + std::to_string(++serial_);
    node.labels = {pool.spec.labels.begin(), pool.spec.labels.end()};
    node.labels[poolLabel] = pool.spec.name;
    node.engineLabels = {pool.shape.engineLabels.begin(), pool.shape.engineLabels.end()};
    node.os = "linux";
    node.architecture = pool.shape.architecture;
    if (node.architecture.empty() && facts_.nodes.contains(facts_.self))
      node.architecture = facts_.nodes.at(facts_.self).node.architecture;
    node.has.nanoCpus = pool.shape.nanoCpus ? pool.shape.nanoCpus : pool.spec.nodeNanoCpus;
    node.has.memory = pool.shape.memory ? pool.shape.memory : pool.spec.nodeMemory;
    std::string id = node.id;
    world_.putNode(std::move(node));
    for (const labels::Policy& each : facts_.globals) place(each, id);
    return id;
  }

  void removeHost(const std::string& id) { world_.eraseNode(id); }

  void setAvailability(const NodeFacts& facts, scheduler::Availability availability) {
    scheduler::Node node = facts.node;
    node.availability = availability;
    world_.putNode(std::move(node));
  }

  // Whether the node takes containers and has only those that every node has.
  bool isUnused(const std::string& id) const {
    const scheduler::NodeInfo* node = world_.node(id);
    return !used.contains(id) && node->facts.trouble.empty() &&
           node->facts.availability == scheduler::Availability::active &&
           facts_.contentsOf(id, 0).movers.empty();
  }

  std::set<std::string> used;  // the nodes that pending tasks were placed on

 private:
  const Facts& facts_;
  scheduler::World world_;
  uint64_t serial_ = 0;
};

// Finds room for one task after another.
class Sizing {
 public:
  Sizing(const Pools& pools, const Facts& facts) : facts_(facts), trial_(facts) {
    for (const auto& [id, pool] : pools) {
      if (pool.isRemoving) continue;
      uint64_t expected = pool.spec.isPaused ? 0 : pool.size - std::min(pool.size, pool.wanted());
      for (const Instance& each : pool.instances) {
        const NodeFacts* node = facts.nodeOf(each);
        if (each.phase < Phase::ready && !node) expected++;
        if (node && each.isReturning)
          trial_.setAvailability(*node, scheduler::Availability::active);
      }
      while (expected-- > 0) trial_.addHost(pool);
      if (!pool.spec.isPaused) pools_.push_back(&pool);
    }
    std::ranges::sort(pools_, {}, [](const Pool* each) { return each->spec.name; });
  }

  // Returns false if no pool can help, which then holds for the service's other tasks too.
  bool place(const Demand& demand, int64_t since) {
    std::string node = trial_.place(demand.policy);
    for (const Pool* each : pools_) {
      if (node.empty()) node = takeBack(*each, demand);
    }
    for (const Pool* each : pools_) {
      if (node.empty()) node = addHostFor(*each, demand);
    }
    if (node.empty()) return false;
    trial_.used.insert(node);
    if (added_.contains(node) && facts_.now - since >= pendingSeconds)
      needs_[added_[node]].isOverdue = true;
    return true;
  }

  Needs result() const { return {needs_, trial_.used}; }

 private:
  std::string takeBack(const Pool& pool, const Demand& demand) {
    for (const Instance& each : pool.instances) {
      const NodeFacts* node = facts_.nodeOf(each);
      if (each.phase != Phase::draining || !node || pool.wanted() >= pool.spec.max) continue;
      trial_.setAvailability(*node, scheduler::Availability::active);
      std::string placed = trial_.place(demand.policy, each.node);
      if (!placed.empty()) needOf(pool, demand).wantsBack = true;
      if (needs_[pool.id].wantsBack) return placed;
      trial_.setAvailability(*node, scheduler::Availability::drain);
    }
    return {};
  }

  std::string addHostFor(const Pool& pool, const Demand& demand) {
    // The task has just failed to fit this real node, so the prediction of a host is wrong for it.
    const auto disproves = [&](const Instance& each) {
      return each.revision == pool.revision && each.isWanted() && facts_.nodeOf(each) &&
             trial_.isUnused(each.node);
    };
    if (std::ranges::any_of(pool.instances, disproves)) return {};
    std::string host = trial_.addHost(pool);
    if (!trial_.place(demand.policy, host).empty()) {
      Need& need = needOf(pool, demand);
      if (std::max(pool.size, pool.wanted() + (need.wantsBack ? 1 : 0)) + need.hosts <
          pool.spec.max) {
        need.hosts++;
        added_[host] = pool.id;
        return host;
      }
      need.exceedsMax = true;
    }
    trial_.removeHost(host);
    return {};
  }

  Need& needOf(const Pool& pool, const Demand& demand) {
    Need& need = needs_[pool.id];
    if (need.service.empty()) need.service = demand.service;
    return need;
  }

  const Facts& facts_;
  Trial trial_;
  std::vector<const Pool*> pools_;  // that may grow, by name
  std::map<std::string, Need> needs_;
  std::map<std::string, std::string> added_;  // the pool's ID for each new host
};

bool reservesMore(const labels::Policy& one, const labels::Policy& other) {
  return std::tie(one.reserve.memory, one.reserve.nanoCpus) >
         std::tie(other.reserve.memory, other.reserve.nanoCpus);
}

}  // namespace

Needs findNeeds(const Pools& pools, const Facts& facts) {
  if (facts.demands.empty()) return {};
  Sizing sizing(pools, facts);
  for (const Demand& demand : facts.demands) {
    for (const int64_t since : demand.pendingSince) {
      if (!sizing.place(demand, since)) break;
    }
  }
  return sizing.result();
}

bool fitsElsewhere(const Facts& facts, const std::string& node,
                   std::vector<labels::Policy> movers) {
  if (movers.empty()) return true;
  Trial trial(facts);
  trial.setAvailability(facts.nodes.at(node), scheduler::Availability::drain);
  std::ranges::sort(movers, reservesMore);
  return std::ranges::all_of(movers, [&](const auto& each) { return !trial.place(each).empty(); });
}

}  // namespace pools
