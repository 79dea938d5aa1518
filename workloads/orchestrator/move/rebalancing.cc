#include "workloads/orchestrator/move/rebalancing.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/api_error.h"
#include "workloads/orchestrator/model/container_labels.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds passedOnTimeout(24 * 3600 * 1000);
// Of one call, and of one look of our own.
constexpr size_t maxMoves = 100;
constexpr size_t maxAttempts = 1000;
// Containers for which a dry run looks for a reason why they cannot move.
constexpr size_t maxExplained = 300;
// Containers that are looked at for one move: enough to find a good one on the fullest nodes, and
// few enough for others not to wait.
constexpr size_t maxCandidates = 300;
// What could not be moved is not tried again by itself for so long.
constexpr base::milliseconds failedFor(10 * 60 * 1000);
// Drains, recoveries and edits move containers too. An interrupted one can leave a container
// stopped.
constexpr base::milliseconds settleEvery(5'000);

}  // namespace

Rebalancing::Rebalancing(Parts parts, base::milliseconds every)
    : parts_(parts),
      every_(every),
      controller_(parts_,
                  {.name = "rebalancing",
                   .runsOn = catalog::RunsOn::leader,
                   .resync = every.count() ? every : settleEvery,
                   .grace = every,
                   .wakesOnNodes = false},
                  [this] { return reconcile(); }),
      settling_(parts_,
                {.name = "interrupted-moves",
                 .runsOn = catalog::RunsOn::leader,
                 .resync = settleEvery,
                 .grace = settleEvery,
                 .wakesOnNodes = false},
                [this] { return settle(); }) {}

base::Task<> Rebalancing::reconcile() {
  if (every_.count() == 0) co_return;
  RebalanceSelection labeled;
  co_await evenOut(std::move(labeled), false);
}

base::Task<> Rebalancing::settle() {
  const std::shared_ptr<void> turn = co_await parts_.relocation.turn();
  co_await parts_.moves.settle();
}

base::Task<base::HttpReply> Rebalancing::run(RebalanceSelection selection, std::string& upstream) {
  std::optional<cluster::Node> leader = catalog::leaderOf(parts_.nodes);
  base::HttpReply reply;
  if (!leader || leader->self) {
    reply.status = 200;
    reply.body = co_await runHere(std::move(selection));
    co_return reply;
  }
  upstream = leader->http->name();
  catalog::NodeReply told = co_await catalog::postToPeer(
      parts_.causality, std::move(*leader), leaderRoute, selection.query(), passedOnTimeout);
  told.throwFault();
  reply = {told.status, std::move(told.head), std::move(told.body)};
  co_return reply;
}

base::Task<std::string> Rebalancing::runHere(RebalanceSelection selection) {
  std::vector<Moved> moved = co_await evenOut(std::move(selection), true);
  api::RebalanceResult result;
  for (const Moved& each : moved) {
    if (!each.newId.empty())
      result.moved.push_back({each.name, each.newId, each.from, each.to, each.why, each.id});
    if (!each.failed.empty())
      result.failed.push_back({each.name, each.id, each.from, each.to, each.failed});
  }
  co_return base::encodeJson(result);
}

base::Task<api::RebalancePlan> Rebalancing::plan(RebalanceSelection selection) {
  Round round{std::move(selection)};
  api::RebalancePlan plan;
  while (round.assumed.size() < maxMoves && parts_.nodes.clustered()) {
    std::optional<scheduler::Move> move = co_await nextMove(round);
    if (!move) break;
    const Relocation::Entry& container = *parts_.index.find(move->container).entry;
    plan.planned.push_back({calledName(container), container.first, nodeOf(move->from)->name,
                            nodeOf(move->to)->name, move->why});
    plan.planned.back().isLabeled = asksForRebalancing(container.second.labels);
    round.stay.insert(move->container);
    round.assumed.push_back(std::move(*move));
  }
  plan.skipped = pinned(round.selection);
  co_return plan;
}

// Lists the selected containers that cannot move, whatever the load is.
std::vector<api::PinnedContainer> Rebalancing::pinned(const RebalanceSelection& selection) const {
  std::vector<api::PinnedContainer> all;
  size_t explained = 0;
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    if (!node.up || explained >= maxExplained) continue;
    for (const Unit& unit : parts_.relocation.unitsOn(node.id)) {
      for (const std::string& id : unit) {
        const Relocation::Entry& known = *parts_.index.find(id).entry;
        const scheduler::Container* container = parts_.scheduler.container(id);
        if (!container || !known.second.running || isTask(known.second.labels) ||
            !selection.includes(id, known.second.labels) || ++explained > maxExplained)
          continue;
        base::Result<std::unique_ptr<labels::Policy>> policy =
            parts_.relocation.policyOf(known, false);
        std::string why = policy.ok()
                              ? parts_.scheduler.whyNotRebalanced(*policy.value(), *container)
                              : policy.why();
        if (unit.size() > 1) why = "it must run with another container";
        if (parts_.index.globals().contains(id)) why = "it runs on every node";
        if (!why.empty()) all.push_back({calledName(known), id, node.name, why});
      }
    }
  }
  return all;
}

// Moves one container after the other until no move helps. Other callers wait meanwhile.
base::Task<std::vector<Rebalancing::Moved>> Rebalancing::evenOut(RebalanceSelection selection,
                                                                 bool isRequested) {
  std::shared_ptr<void> turn = co_await parts_.relocation.turn();
  // A user's request retries failed moves at once.
  if (isRequested) failedUntil_.clear();
  std::erase_if(failedUntil_, [&](const auto& each) { return parts_.loop.now() >= each.second; });
  co_await parts_.moves.settle();
  Round round{std::move(selection)};
  for (const auto& [id, until] : failedUntil_) round.stay.insert(id);
  std::vector<Moved> all;
  while (all.size() < maxMoves && parts_.nodes.clustered()) {
    std::optional<scheduler::Move> move = co_await nextMove(round);
    if (!move) break;
    Unit alone{std::move(move->container)};
    cluster::Node to = *nodeOf(move->to);
    Moved moved =
        co_await parts_.relocation.move(std::move(alone), std::move(to), std::move(move->why));
    if (moved.newId.empty()) failedUntil_[moved.id] = parts_.loop.now() + failedFor;
    // As in a dry run, no container moves twice.
    round.stay.insert(moved.newId.empty() ? moved.id : moved.newId);
    all.push_back(std::move(moved));
  }
  co_return all;
}

// Returns the move that helps most, if any does. Its container and its nodes exist when it returns.
base::Task<std::optional<scheduler::Move>> Rebalancing::nextMove(Round& round) {
  const scheduler::Movers movers =
      round.selection.all ? scheduler::Movers::all : scheduler::Movers::asking;
  std::set<std::string> unwell, well;
  for (size_t attempt = 0; attempt < maxAttempts; attempt++) {
    Candidates found = candidates(round);
    for (scheduler::Movable& each : found.movables) each.healthy = !unwell.contains(each.id);
    std::optional<scheduler::Move> move =
        parts_.scheduler.rebalance(found.movables, movers, round.assumed);
    if (!move) break;
    const catalog::ContainerIndex::Entry* known = parts_.index.find(move->container).entry;
    const scheduler::Container* chosen = parts_.scheduler.container(move->container);
    if (!known || !chosen || !parts_.relocation.heldBack(*known).empty()) {
      round.stay.insert(move->container);
      continue;
    }
    // What records do not tell: whether all of its service are healthy.
    std::string service = scheduler::serviceOf(*chosen);
    std::vector<std::string> together;
    for (const scheduler::Movable& each : found.movables) {
      const scheduler::Container* other = parts_.scheduler.container(each.id);
      if (other && scheduler::serviceOf(*other) == service) together.push_back(each.id);
    }
    bool allWell = true;
    for (const std::string& each : together) {
      if (well.contains(each)) continue;
      bool isOne = co_await isWell(each);
      (isOne ? well : unwell).insert(each);
      allWell = allWell && isOne;
    }
    if (!allWell) continue;

    const std::optional<cluster::Node> from = nodeOf(move->from), to = nodeOf(move->to);
    if (parts_.index.find(move->container).entry && from && to && from->up && to->up)
      co_return move;
    round.stay.insert(move->container);
  }
  co_return std::nullopt;
}

std::optional<cluster::Node> Rebalancing::nodeOf(const std::string& id) const {
  const std::optional<cluster::NodeId> parsed = cluster::NodeId::parse(id);
  return parsed ? parts_.locator.node(*parsed) : std::nullopt;
}

// Returns the containers that may move, and the other containers of their services.
Rebalancing::Candidates Rebalancing::candidates(const Round& round) const {
  static const labels::Policy none;
  Candidates found;
  std::set<std::string> services, taken;
  auto take = [&](const catalog::ContainerIndex::Entry& known) {
    const auto& [id, entry] = known;
    if (entry.version == 0 || !round.selection.includes(id, entry.labels)) return;
    if (parts_.index.globals().contains(id) || round.stay.contains(id)) return;
    const scheduler::Container* container = parts_.scheduler.container(id);
    base::Result<std::unique_ptr<labels::Policy>> policy = parts_.relocation.policyOf(known, false);
    if (!policy.ok() || !container) return;
    services.insert(scheduler::serviceOf(*container));
    taken.insert(id);
    found.movables.push_back({id, policy.value().get()});
    found.policies.push_back(std::move(policy.value()));
  };
  std::set<cluster::NodeId> up;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.up) up.insert(each.id);
  }
  for (const std::string& each : parts_.scheduler.fullestFirst()) {
    std::optional<cluster::NodeId> node = cluster::NodeId::parse(each);
    if (!node || !up.contains(*node)) continue;
    for (const auto& [id, known] : parts_.index.of(*node)) {
      if (taken.size() < maxCandidates) take(*known);
    }
  }
  if (services.empty()) return found;
  parts_.scheduler.eachContainer([&](const scheduler::Container& each) {
    if (taken.contains(each.id) || !services.contains(scheduler::serviceOf(each))) return;
    scheduler::Movable other{each.id, &none};
    other.stays = true;
    found.movables.push_back(std::move(other));
  });
  return found;
}

// By the word of its engine.
base::Task<bool> Rebalancing::isWell(std::string container) {
  const catalog::ContainerIndex::Entry* known = parts_.index.find(container).entry;
  std::optional<cluster::Node> node;
  if (known) node = parts_.locator.node(known->second.owner);
  if (!node || !node->up || known->second.health == "unhealthy") co_return false;
  catalog::NodeReply reply =
      co_await parts_.nodeClient.inspect(std::move(*node), std::move(container));
  co_return reply.status == 200 && isHealthy(reply.body);
}

}  // namespace orchestrator
