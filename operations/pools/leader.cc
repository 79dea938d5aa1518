#include "operations/pools/leader.h"

#include <algorithm>

#include "base/scope_guard.h"
#include "base/status.h"
#include "cluster/catalog/join_tokens.h"
#include "operations/pools/listing.h"
#include "operations/pools/survey.h"

namespace pools {
namespace {

// Tasks, usage and time change without a wake-up.
constexpr std::chrono::seconds planEvery(2);
constexpr std::chrono::seconds listEvery(60);
// While an instance has no live node, it grows from the first to the second after errors.
constexpr base::Backoff urgentListDelay(std::chrono::seconds(10), std::chrono::minutes(5));

}  // namespace

Leader::Leader(Site& site)
    : site_(site),
      controller_(
          site.c,
          {.name = "pools",
           .runsOn = catalog::RunsOn::leader,
           .delay = base::milliseconds(100),
           .grace = base::milliseconds(1'000)},
          [this] { return reconcile(); },
          [this] {
            timers_ = {};
            inventories_.clear();
            updating_.clear();
            unowned_.clear();
          }) {}

base::Task<> Leader::reconcile() {
  std::erase_if(inventories_,
                [this](const auto& each) { return !site_.pools.contains(each.first); });
  if (!site_.pools.empty()) controller_.wakeAfter(planEvery);
  for (const auto& [id, pool] : site_.pools) {
    if (isListDue(pool)) controller_.spawn(list(pool));
  }
  if (!site_.c.leadership.hasQuorum() || !site_.c.agent.hasTriedToSync()) {
    timers_ = {};
    co_return;
  }
  if (!site_.pools.empty()) co_await storePlan();
  const Pools stored = site_.pools;
  for (const auto& each : stored) co_await tend(each.second);
  if (site_.c.loop.now() >= collectAt_) co_await collectSecrets();
}

base::Task<> Leader::storePlan() {
  const Pools before = site_.pools;
  Pools planned = before;
  Facts facts = survey(site_);
  for (const auto& [id, each] : inventories_)
    facts.terminated.insert(each.terminated.begin(), each.terminated.end());
  plan(planned, facts, timers_);
  for (const auto& each : planned) {
    // If the pool has changed meanwhile, that change has requested another pass.
    std::function<void(Pool&)> replace = [&](Pool& stored) {
      if (stored == before.at(each.first)) stored = each.second;
    };
    if (each.second != before.at(each.first)) co_await site_.update(each.first, std::move(replace));
  }
}

base::Task<> Leader::tend(Pool pool) {
  if (pool.isRemoving && pool.instances.empty())
    co_return co_await site_.c.store.erase(poolKind, pool.id);
  for (const Instance& each : pool.instances) {
    if (!site_.c.nodes.clustered()) co_return;
    if (each.phase != Phase::draining && !each.isReturning) continue;
    const std::optional<cluster::NodeView> node = site_.memberOf(each);
    const std::string wanted = each.isReturning ? "active" : "drain";
    if (node && isLive(*node) && node->record.availability != wanted &&
        updating_.insert(each.node).second)
      controller_.spawn(setAvailability(*node, wanted));
  }
}

base::Task<> Leader::setAvailability(cluster::NodeView node, std::string availability) {
  const base::ScopeGuard done([&] { updating_.erase(std::string(node.id.text())); });
  base::Task<> update = site_.c.agent.updateNode(node.id, availability, node.record.labels);
  const base::Status status = co_await base::statusOf(std::move(update));
  if (!status.ok())
    site_.c.log.warn("failed to set the availability of a pool's node, retrying",
                     {{"node", node.name}, {"reason", status.why()}});
}

// Erases the secrets of instances that are gone, and the tokens that are no longer needed. Secrets
// can arrive before their instance, so they must be unowned in two collections in a row.
base::Task<> Leader::collectSecrets() {
  collectAt_ = site_.c.loop.now() + listEvery;
  const std::set<std::string> earlier = std::exchange(unowned_, {});
  // A pool that this release cannot read may own some.
  if (site_.c.store.list(catalog::textKind(poolKind.prefix)).size() != site_.pools.size())
    co_return;
  const std::map<std::string, Secrets> all = site_.c.store.list(secretsKind);
  for (const auto& each : all) {
    const Instance* owner = nullptr;
    for (const auto& [id, pool] : site_.pools) {
      const auto found = std::ranges::find(pool.instances, each.first, &Instance::token);
      if (found != pool.instances.end()) owner = &*found;
    }
    if (!owner) unowned_.insert(each.first);
    const bool isGarbage = !owner && earlier.contains(each.first);
    const bool hasJoined = owner && owner->phase == Phase::ready;
    if ((isGarbage || hasJoined) && site_.c.whole.store.get(catalog::joinTokenKind, each.first))
      co_await site_.c.whole.store.erase(catalog::joinTokenKind, each.first);
    if (isGarbage) co_await site_.c.store.erase(secretsKind, each.first);
  }
}

bool Leader::isListDue(const Pool& pool) {
  Inventory& inventory = inventories_[pool.id];
  if (inventory.isListing || pool.serial == 0) return false;
  const std::vector<cluster::Node> nodes = site_.c.nodes.nodes();
  const bool isUrgent = std::ranges::any_of(pool.instances, [&nodes](const Instance& instance) {
    return instance.phase != Phase::creating && std::ranges::none_of(nodes, [&](const auto& each) {
             return each.up && each.id.text() == instance.node;
           });
  });
  const base::milliseconds delay = std::max<base::milliseconds>(
      urgentListDelay.delayAfter(inventory.delays), isUrgent ? std::chrono::seconds(0) : listEvery);
  inventory.isListing =
      inventory.listedAt == base::Time() || site_.c.loop.now() >= inventory.listedAt + delay;
  return inventory.isListing;
}

base::Task<> Leader::list(Pool pool) {
  base::ScopeGuard finish([&] {
    const auto inventory = inventories_.find(pool.id);
    if (inventory == inventories_.end()) return;
    inventory->second.isListing = false;
    inventory->second.listedAt = site_.c.loop.now();
  });
  providers::Call call =
      Site::callOf(pool, "list", std::chrono::minutes(1), [&](base::JsonWriter& json) {
        json.list("Instances");
        for (const Instance& each : pool.instances) {
          json.object().member("Name", each.name).member("ID", each.providerId);
          json.member("State", site_.secretsOf(each).state).endObject();
        }
        json.endList();
      });
  std::optional<Listing> listing;
  std::string error =
      "provider " + pool.spec.account.provider + ": its response to list is invalid";
  bool isThrottled = false;
  try {
    const rapidjson::Document response = co_await site_.providers.programs.run(std::move(call));
    listing = readListing(pool, response);
  } catch (const providers::ProviderError& failure) {
    error = failure.what();
    isThrottled = failure.isThrottled;
  }
  Inventory& inventory = inventories_[pool.id];
  finish.now();
  inventory.delays = listing ? 0 : inventory.delays + 1;
  if (!isThrottled) inventory.errors = listing ? 0 : inventory.errors + 1;
  if (!listing)
    site_.c.log.warn("failed to list a pool", {{"pool", pool.spec.name}, {"reason", error}});

  inventory.terminated.clear();
  const Listing listed = listing.value_or(Listing());
  for (const std::string& name : listed.terminated) {
    const std::optional<cluster::NodeView> node = site_.memberOf(*pool.find(name));
    if (node && isLive(*node)) continue;
    inventory.terminated.insert(name);
    if (!node) continue;
    site_.c.log.warn("removing the node of a terminated instance",
                     {{"pool", pool.spec.name}, {"instance", name}, {"node", node->name}});
    site_.c.agent.removeNode(node->id, false);
  }
  controller_.wake();

  const bool keepsFailing = inventory.errors >= maxFailures;
  std::function<void(Pool&)> record = [&](Pool& stored) {
    if (keepsFailing || listing) stored.listError = listing ? "" : error;
    if (!listing) return;
    stored.strays = listing->strays;
    std::erase_if(stored.strays, [&stored](const auto& each) { return stored.find(each); });
  };
  if (site_.c.leadership.hasQuorum()) co_await site_.update(pool.id, std::move(record));
}

}  // namespace pools
