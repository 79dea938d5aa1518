#include "workloads/scheduler/rebalance.h"

#include "docker/joined_ports.h"
#include "docker/loopback_address.h"
#include "docker/protection.h"
#include "workloads/scheduler/amounts.h"
#include "workloads/scheduler/decision.h"
#include "workloads/scheduler/homes.h"

#include <algorithm>
#include <set>
#include <utility>

namespace scheduler {
namespace {

constexpr int64_t shareWorth = 100;  // thousandths
constexpr int64_t containersWorth = 2;

// How full a node is: by reservations where there are any, then by containers.
using Level = std::pair<int64_t, int64_t>;

Level levelOf(const NodeInfo& node) {
  uint64_t share = reservedShare({}, node.reserved, node.has);
  return {static_cast<int64_t>(share), static_cast<int64_t>(node.containers)};
}

Level operator-(const Level& a, const Level& b) {
  return {a.first - b.first, a.second - b.second};
}

// What the difference would be when one container with these reservations has moved.
bool isWorthIt(const Level& difference, int64_t share) {
  if (difference.first - 2 * share < 0) return false;
  if (difference.first >= shareWorth && share > 0) return true;
  return std::abs(difference.first) < shareWorth && difference.second >= containersWorth;
}

// Services of which something is down already.
std::set<std::string> weakServices(std::span<const Movable> movables, const World& world) {
  std::set<std::string> weak;
  for (const Movable& each : movables) {
    const Container* container = world.container(each.id);
    if (container && !(container->running && each.healthy)) weak.insert(serviceOf(*container));
  }
  return weak;
}

}  // namespace

AssumedMoves::AssumedMoves(World& world, std::span<const Move> moves) : world_(world) {
  for (const Move& move : moves) {
    const Container* known = world.container(move.container);
    if (!known || !world.node(move.to)) continue;
    Container moved = before_.emplace_back(*known);
    moved.node = move.to;
    world.putContainer(std::move(moved));
  }
}

AssumedMoves::~AssumedMoves() {
  for (; !before_.empty(); before_.pop_back()) world_.putContainer(std::move(before_.back()));
}

std::string whyNotRebalanced(const labels::Policy& policy, const Container& container,
                             const World& world) {
  if (policy.global) return "it runs on every node";
  if (policy.isTask) return "it is a task of a service";
  if (!container.running) return "it is not running";
  if (!container.volumes.empty() || !policy.volumes.empty() || !policy.boundVolumes.empty())
    return "it has a volume";
  if (!policy.binds.empty()) return "it has a bind mount on that node";
  if (!policy.containers.empty() || !policy.sidekicks.empty())
    return "it must run with another container";
  if (container.labels.contains(docker::lockLabel) &&
      container.labels.at(docker::lockLabel) == "true")
    return "it is locked";
  if (std::ranges::any_of(policy.ports, [](const labels::PortRequest& each) {
        return !each.ip.empty() && each.ip != "0.0.0.0" && each.ip != "::" &&
               !docker::isLoopbackAddress(each.ip) && !docker::joinedPortOf(each.ip);
      }))
    return "it publishes a port on an address of that node";
  if (!policy.node.empty()) return "its label io.drover.node names that node";
  if (!localNetworkOn(*world.node(container.node), policy, world).empty())
    return "it is on a single-host network";
  return {};
}

std::string serviceOf(const Container& container) {
  std::string service = labels::identityOf(container.labels).fullService();
  return service.empty() ? container.id : service;
}

std::vector<std::string> fullestFirst(const World& world) {
  std::vector<std::pair<Level, std::string>> levels;
  for (const auto& [id, node] : world.nodes()) levels.emplace_back(levelOf(*node), id);
  std::sort(levels.begin(), levels.end(), [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first > b.first : a.second < b.second;
  });
  std::vector<std::string> ids;
  ids.reserve(levels.size());
  for (auto& [level, id] : levels) ids.push_back(std::move(id));
  return ids;
}

std::optional<Move> rebalance(std::span<const Movable> movables, const World& world,
                              const Options& options, Movers movers) {
  std::set<std::string> weak = weakServices(movables, world);
  std::optional<Move> best;
  Level gained;
  for (const Movable& each : movables) {
    const Container* container = world.container(each.id);
    if (!container || !each.healthy || each.stays) continue;
    if (!each.policy->rebalance && movers != Movers::all) continue;
    if (!whyNotRebalanced(*each.policy, *container, world).empty()) continue;
    if (weak.contains(serviceOf(*container))) continue;
    const NodeInfo& from = *world.node(container->node);

    labels::Policy policy = *each.policy;
    policy.replaces = container->id;
    Options one = options;
    one.maxCandidates = 1;
    one.copiesApart = false;  // which would keep a new node as good as empty
    one.name = container->name;
    Placement placement = place(policy, world, one);
    if (placement.candidates.empty() || placement.candidates[0].id == from.facts.id) continue;
    const NodeInfo& to = *world.node(placement.candidates[0].id);
    Level difference = levelOf(from) - levelOf(to);
    auto share = static_cast<int64_t>(reservedShare(container->reserved, {}, from.has));
    if (!isWorthIt(difference, share)) continue;
    bool isBetter =
        !best || difference > gained || (difference == gained && container->id < best->container);
    if (!isBetter) continue;
    gained = difference;
    best = Move{container->id, from.facts.id, to.facts.id,
                from.facts.name + " has " + std::to_string(from.containers) + " containers, " +
                    to.facts.name + " " + std::to_string(to.containers) + "; " +
                    placement.candidates[0].reason};
  }
  return best;
}

}  // namespace scheduler
