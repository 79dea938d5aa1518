#include "orchestrator/move/rebalancing.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/json.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds passedOnTimeout(24 * 3600 * 1000);
// Of one call, and of one look of our own.
constexpr size_t maxMoves = 100;
constexpr size_t maxAttempts = 1000;
// Containers that are looked at for one move: enough to find a good one on the fullest nodes, and
// few enough for others not to wait.
constexpr size_t maxCandidates = 300;
// What could not be moved is not tried again by itself for so long.
constexpr base::milliseconds failedFor(10 * 60 * 1000);
// Without rebalancing: drains and recoveries move containers too, and may be interrupted.
constexpr base::milliseconds settleEvery(5'000);

}  // namespace

Rebalancing::Rebalancing(Parts parts, base::milliseconds every)
    : parts_(parts),
      every_(every),
      controller_(parts_,
                  {.name = "rebalancing",
                   .runsOn = catalog::RunsOn::leader,
                   .resync = every.count() ? every : settleEvery,
                   .grace = every.count() ? every : settleEvery,
                   .wakesOnNodes = false},
                  [this] { return reconcile(); }) {}

base::Task<> Rebalancing::reconcile() {
  if (every_.count() == 0) {
    std::shared_ptr<void> turn = co_await parts_.relocation.turn();
    co_await parts_.moves.settle();
  } else {
    co_await evenOut(scheduler::Movers::asking);
  }
}

base::Task<base::HttpReply> Rebalancing::run(std::string& upstream) {
  std::optional<cluster::Node> leader = catalog::leaderOf(parts_.nodes);
  base::HttpReply reply;
  if (!leader || leader->self) {
    reply.status = 200;
    reply.body = co_await runAll();
    co_return reply;
  }
  upstream = leader->http->name();
  catalog::NodeReply told = co_await catalog::postToPeer(
      parts_.causality, std::move(*leader), "/drover/v1/rebalance", std::string(), passedOnTimeout);
  told.throwFault();
  reply = {told.status, std::move(told.head), std::move(told.body)};
  co_return reply;
}

base::Task<std::string> Rebalancing::runAll() {
  std::vector<Moved> moved = co_await evenOut(scheduler::Movers::all);
  base::JsonWriter json;
  json.object().list("Moved");
  for (const Moved& each : moved) {
    if (each.newId.empty()) continue;
    json.object().member("Name", each.name).member("Id", each.newId).member("OldId", each.id);
    json.member("From", each.from).member("To", each.to).member("Reason", each.why).endObject();
  }
  json.endList().list("Failed");
  for (const Moved& each : moved) {
    if (each.failed.empty()) continue;
    json.object().member("Name", each.name).member("Id", each.id).member("From", each.from);
    json.member("To", each.to).member("Reason", each.failed).endObject();
  }
  co_return json.endList().endObject().text();
}

// One after the other, until no move helps. Whoever comes meanwhile waits.
base::Task<std::vector<Rebalancing::Moved>> Rebalancing::evenOut(scheduler::Movers movers) {
  std::shared_ptr<void> turn = co_await parts_.relocation.turn();
  // On demand is now.
  if (movers == scheduler::Movers::all) failedUntil_.clear();
  std::erase_if(failedUntil_, [&](const auto& each) { return parts_.loop.now() >= each.second; });
  co_await parts_.moves.settle();
  std::vector<Moved> all;
  while (all.size() < maxMoves && parts_.nodes.clustered()) {
    std::optional<Moved> moved = co_await moveOne(movers);
    if (!moved) break;
    all.push_back(std::move(*moved));
  }
  co_return all;
}

// The move that helps most. Nothing if none does.
base::Task<std::optional<Rebalancing::Moved>> Rebalancing::moveOne(scheduler::Movers movers) {
  std::set<std::string> stay, unwell, well;
  for (size_t attempt = 0; attempt < maxAttempts; attempt++) {
    Candidates found = candidates(movers, stay);
    for (scheduler::Movable& each : found.movables) each.healthy = !unwell.contains(each.id);
    std::optional<scheduler::Move> move = parts_.scheduler.rebalance(found.movables, movers);
    if (!move) break;
    const catalog::ContainerIndex::Entry* known = parts_.index.find(move->container).entry;
    const scheduler::Container* chosen = parts_.scheduler.container(move->container);
    if (!known || !chosen || !parts_.relocation.heldBack(*known).empty()) {
      stay.insert(move->container);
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

    known = parts_.index.find(move->container).entry;
    std::optional<cluster::NodeId> fromId = cluster::NodeId::parse(move->from);
    std::optional<cluster::NodeId> toId = cluster::NodeId::parse(move->to);
    std::optional<cluster::Node> from = fromId ? parts_.locator.node(*fromId) : std::nullopt;
    std::optional<cluster::Node> to = toId ? parts_.locator.node(*toId) : std::nullopt;
    if (!known || !from || !to || !from->up || !to->up) {
      stay.insert(move->container);
      continue;
    }
    Unit alone{std::move(move->container)};
    Moved moved =
        co_await parts_.relocation.move(std::move(alone), std::move(*to), std::move(move->why));
    if (moved.newId.empty()) failedUntil_[moved.id] = parts_.loop.now() + failedFor;
    co_return std::optional<Moved>(std::move(moved));
  }
  co_return std::nullopt;
}

// Those that may be moved, and what is of a service with one of them.
Rebalancing::Candidates Rebalancing::candidates(scheduler::Movers movers,
                                                const std::set<std::string>& stay) const {
  static const labels::Policy none;
  Candidates found;
  std::set<std::string> services, taken;
  auto take = [&](const catalog::ContainerIndex::Entry& known) {
    const auto& [id, entry] = known;
    bool asks = catalog::findLabel(entry.labels, "io.drover.rebalance") != nullptr;
    bool isMeant = asks || movers == scheduler::Movers::all;
    if (!isMeant || entry.version == 0) return;
    if (parts_.index.globals().contains(id) || stay.contains(id) || failedUntil_.contains(id))
      return;
    const scheduler::Container* container = parts_.scheduler.container(id);
    base::Result<std::unique_ptr<labels::Policy>> policy = parts_.relocation.policyOf(known, false);
    if (!policy.ok() || !container || (asks && !policy.value()->rebalance)) return;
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
