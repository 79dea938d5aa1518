#include "operations/pools/routes.h"

#include <algorithm>

#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "operations/pools/survey.h"

namespace pools {
namespace {

constexpr size_t maxRequestBytes = 128 * 1024, maxPools = 100;

const Pool& poolNamed(const Site& site, const std::string& name) {
  const Pool* pool = site.named(name);
  if (!pool) throw base::ApiError(404, "no such pool: " + name + "; see \"docker drover pool ls\"");
  return *pool;
}

const char* stateOf(const Pool& pool) {
  if (pool.isRemoving) return "removing";
  if (!pool.failure().empty()) return "failing";
  if (pool.spec.isPaused) return "paused";
  const bool isSettled =
      pool.count(Phase::ready) == pool.size && pool.instances.size() == pool.size;
  return isSettled ? "ready" : "scaling";
}

std::string messageOf(const Pool& pool) {
  if (pool.failures >= maxFailures && !pool.isRemoving)
    return pool.lastError + "; fix the cause, and run \"docker drover pool resume " +
           pool.spec.name + "\"";
  if (!pool.obstacle.empty()) return pool.obstacle;
  return pool.failures > 0 ? pool.lastError : pool.listError;
}

api::Pool shownPool(const Pool& pool) {
  const Spec& spec = pool.spec;
  const Install& install = spec.install;
  api::Pool shown;
  static_cast<api::ProviderAccount&>(shown) = providers::shownAccount(spec.account);
  shown.id = pool.id;
  shown.createdAt = pool.createdAt;
  shown.name = spec.name;
  shown.labels = spec.labels;
  shown.min = spec.min;
  shown.max = spec.max;
  shown.cpu = spec.cpu;
  shown.cooldown = spec.cooldown;
  shown.nodeNanoCpus = spec.nodeNanoCpus;
  shown.nodeMemory = spec.nodeMemory;
  shown.isPaused = spec.isPaused;
  shown.install = {install.package,  install.sha256,   install.version,  install.advertise,
                   install.settings, install.noDocker, install.container};
  shown.size = pool.size;
  shown.ready = pool.count(Phase::ready);
  shown.state = stateOf(pool);
  shown.message = messageOf(pool);
  shown.isBlocked = pool.obstacle.starts_with(cannotShrink);
  for (const Instance& each : pool.instances)
    shown.instances.push_back({each.name, std::string(phaseNames[static_cast<size_t>(each.phase)]),
                               each.since, each.providerId, each.address, each.node, each.nodeName,
                               each.message});
  for (const Decision& each : pool.decisions)
    shown.decisions.push_back({each.time, each.action, each.instance, each.reason});
  return shown;
}

api::Pool showPool(const Site& site, const std::string& name) {
  return shownPool(poolNamed(site, name));
}

std::vector<api::Pool> listPools(const Site& site) {
  std::vector<api::Pool> all;
  all.reserve(site.pools.size());
  for (const auto& [id, pool] : site.pools) all.push_back(shownPool(pool));
  std::ranges::stable_sort(all, {}, &api::Pool::name);
  return all;
}

void refuseIfRemoving(const Pool& pool) {
  if (pool.isRemoving) throw base::ApiError(409, "pool " + pool.spec.name + " is being removed");
}

base::Task<api::Pool> createPool(Site& site, const api::PoolSpec& body) {
  Pool pool;
  changeSpec(body, pool.spec);
  co_await site.providers.programs.check("pool", pool.spec.account);
  pool.id = catalog::randomId();
  pool.createdAt = base::rfc3339Now();
  pool.resize(base::unixTime(), pool.spec.min, "the pool's minimum");
  std::function<base::Task<>()> store = [&] {
    if (site.named(pool.spec.name))
      throw base::ApiError(409, "pool " + pool.spec.name + " already exists");
    if (site.pools.size() >= maxPools)
      throw base::ApiError(400, "an environment can have at most 100 pools");
    return site.c.store.create(poolKind, pool.id, pool, catalog::Wait::allNodes, pool.spec.name);
  };
  std::string action = "create pool " + pool.spec.name;
  co_await site.c.store.withLease("pools", std::move(action), std::move(store));
  co_return showPool(site, pool.id);
}

void applyUpdate(Pool& pool, const api::PoolSpec& request) {
  const Spec before = pool.spec;
  const Spec& spec = pool.spec;
  const int64_t now = base::unixTime();
  changeSpec(request, pool.spec);
  if (spec.name != before.name || spec.account.provider != before.account.provider)
    throw base::ApiError(400, "the name and the provider of a pool cannot change; create another");
  const bool hasOtherHosts = spec.account.options != before.account.options ||
                             spec.nodeNanoCpus != before.nodeNanoCpus ||
                             spec.nodeMemory != before.nodeMemory;
  if (hasOtherHosts) pool.shape = {};
  if (hasOtherHosts || spec.labels != before.labels) pool.revision++;
  if (spec.isPaused != before.isPaused)
    pool.decide(now, spec.isPaused ? "pause" : "resume", "", "on request");
  if (before.isPaused && !spec.isPaused) {
    pool.failures = 0;
    pool.retryAt = 0;
    for (Instance& each : pool.instances) each.retryAt = 0;
  }
  if (!pool.isRemoving)
    pool.resize(now, std::clamp(pool.size, spec.min, spec.max), "the pool's bounds have changed");
}

// A pool that is being removed can still be updated, since its provider may need new credentials.
base::Task<api::Pool> updatePool(Site& site, std::string name, const api::PoolSpec& request) {
  Pool pool = poolNamed(site, name);
  const providers::Account before = pool.spec.account;
  applyUpdate(pool, request);
  if (pool.spec.account != before)
    co_await site.providers.programs.check("pool", pool.spec.account);
  std::function<void(Pool&)> change = [&request](Pool& stored) { applyUpdate(stored, request); };
  co_await site.update(pool.id, std::move(change));
  co_return showPool(site, pool.id);
}

void refuseIfPinned(const Site& site, const Pool& pool) {
  for (const Instance& each : pool.instances) {
    if (each.node.empty() || each.phase == Phase::deleting) continue;
    const std::optional<cluster::NodeView> node = site.memberOf(each);
    const std::string pin = node && isLive(*node) ? contentsOf(site, each.node, 0).pin
                                                  : "is down or has left, and may hold data";
    if (!pin.empty())
      throw base::ApiError(409, "cannot remove pool " + pool.spec.name + ": node " + each.nodeName +
                                    " " + pin +
                                    "; move or remove that, or use --force to delete it with the "
                                    "host");
  }
}

base::Task<> removePool(Site& site, const catalog::ApiRequest& request) {
  const Pool pool = poolNamed(site, request.object);
  const bool isForced = request.query.flag("force"), abandons = request.query.flag("abandon");
  if (!isForced && !abandons) refuseIfPinned(site, pool);
  std::function<void(Pool&)> change = [&](Pool& stored) {
    const int64_t now = base::unixTime();
    if (!std::exchange(stored.isRemoving, true)) stored.decide(now, "remove", "", "on request");
    stored.isForced = stored.isForced || isForced;
    stored.size = 0;
    stored.obstacle.clear();
    if (!abandons) return;
    for (const Instance& each : stored.instances)
      stored.decide(now, "abandon", each.name, "its host stays at the provider");
    stored.instances.clear();
  };
  co_await site.update(pool.id, std::move(change));
  if (site.named(pool.id) && site.named(pool.id)->instances.empty())
    co_await site.c.store.erase(poolKind, pool.id, catalog::Wait::allNodes, pool.spec.name);
}

}  // namespace

base::Task<api::Pool> scalePool(Site& site, std::string name,
                                std::function<uint64_t(uint64_t)> size, bool clamps) {
  const std::string id = poolNamed(site, name).id;
  std::function<void(Pool&)> change = [&](Pool& pool) {
    refuseIfRemoving(pool);
    const Spec& spec = pool.spec;
    if (spec.isPaused)
      throw base::ApiError(
          409,
          "pool " + spec.name + " is paused; run \"docker drover pool resume " + spec.name + "\"");
    const uint64_t requested = size(pool.size), bounded = std::clamp(requested, spec.min, spec.max);
    if (requested != bounded && !clamps)
      throw base::ApiError(400, "the size of pool " + spec.name + " must be from " +
                                    std::to_string(spec.min) + " to " + std::to_string(spec.max) +
                                    "; change --min or --max with \"docker drover pool update\"");
    pool.resize(base::unixTime(), bounded, clamps ? "a webhook was called" : "on request");
  };
  co_await site.update(id, std::move(change));
  co_return showPool(site, id);
}

void addRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.c.routes;
  routes.add({"GET", "/drover/pools", "pool.read", catalog::Target::none, "Lists node pools."},
             [&site](const auto&) { return listPools(site); });
  routes.add<api::PoolSpec>(
      {"POST", "/drover/pools", "pool.create", catalog::Target::none, "Creates a node pool.",
       maxRequestBytes, 201},
      [&site](const auto&, const auto& body) { return createPool(site, body); });
  routes.add({"GET", "/drover/pools/{name}", "pool.read", catalog::Target::none,
              "Returns a node pool with its instances and its last decisions."},
             [&site](const auto& request) { return showPool(site, request.object); });
  routes.add<api::PoolSpec>(
      {"POST", "/drover/pools/{name}/update", "pool.update", catalog::Target::none,
       "Changes the members of a node pool that the body has.", maxRequestBytes},
      [&site](const auto& request, const auto& body) {
        return updatePool(site, request.object, body);
      });
  routes.add<api::PoolSize>({"POST", "/drover/pools/{name}/scale", "pool.scale",
                             catalog::Target::none, "Sets the number of a pool's instances.", 1024},
                            [&site](const auto& request, const auto& body) {
                              return scalePool(
                                  site, request.object, [&body](uint64_t) { return *body.size; },
                                  false);
                            });
  routes.add({"DELETE", "/drover/pools/{name}?force:boolean&abandon:boolean", "pool.remove",
              catalog::Target::none,
              "Drains and deletes a pool's instances, and then removes the pool. `force` also "
              "deletes hosts with data, and `abandon` keeps all hosts."},
             [&site](const auto& request) { return removePool(site, request); });
}

}  // namespace pools
