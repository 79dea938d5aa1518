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

void writePool(base::JsonWriter& json, const Pool& pool) {
  writeSpec(json.object().member("ID", pool.id).member("CreatedAt", pool.createdAt), pool.spec);
  json.member("Size", pool.size).member("Ready", pool.count(Phase::ready));
  json.member("State", stateOf(pool)).member("Message", messageOf(pool));
  json.member("Blocked", pool.obstacle.starts_with(cannotShrink)).list("Instances");
  for (const Instance& each : pool.instances) {
    json.object().member("Name", each.name);
    json.member("State", phaseNames[static_cast<size_t>(each.phase)]).member("Since", each.since);
    json.member("ProviderID", each.providerId).member("Address", each.address);
    json.member("NodeID", each.node).member("NodeName", each.nodeName);
    json.member("Message", each.message).endObject();
  }
  json.endList().list("Decisions");
  for (const Decision& each : pool.decisions) {
    json.object().member("Time", each.time).member("Action", each.action);
    json.member("Instance", each.instance).member("Reason", each.reason).endObject();
  }
  json.endList().endObject();
}

std::string showPool(const Site& site, const std::string& name) {
  base::JsonWriter json;
  writePool(json, poolNamed(site, name));
  return json.text() + "\n";
}

std::string listPools(const Site& site) {
  std::multimap<std::string, const Pool*> byName;
  for (const auto& [id, pool] : site.pools) byName.emplace(pool.spec.name, &pool);
  base::JsonWriter json;
  json.list();
  for (const auto& [name, pool] : byName) writePool(json, *pool);
  return json.endList().text() + "\n";
}

void refuseIfRemoving(const Pool& pool) {
  if (pool.isRemoving) throw base::ApiError(409, "pool " + pool.spec.name + " is being removed");
}

base::Task<std::string> createPool(Site& site, std::string body) {
  Pool pool;
  readSpec(base::parseJson(body), pool.spec);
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

void applyUpdate(Pool& pool, const rapidjson::Value& request) {
  const Spec before = pool.spec;
  const Spec& spec = pool.spec;
  const int64_t now = base::unixTime();
  readSpec(request, pool.spec);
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
base::Task<std::string> updatePool(Site& site, std::string name, std::string body) {
  const rapidjson::Document request = base::parseJson(body);
  Pool pool = poolNamed(site, name);
  const providers::Account before = pool.spec.account;
  applyUpdate(pool, request);
  if (pool.spec.account != before)
    co_await site.providers.programs.check("pool", pool.spec.account);
  std::function<void(Pool&)> change = [&request](Pool& stored) { applyUpdate(stored, request); };
  co_await site.update(pool.id, std::move(change));
  co_return showPool(site, pool.id);
}

base::Task<std::string> scaleAsRequested(Site& site, const catalog::ApiRequest& request) {
  const rapidjson::Document body = base::parseJson(request.body);
  if (!base::child(body, "Size").IsUint64() || body.MemberCount() != 1)
    throw base::ApiError(400, R"(the body must be {"Size": NUMBER})");
  const uint64_t size = base::number(body, "Size");
  return scalePool(
      site, request.object, [size](uint64_t) { return size; }, false);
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

base::Task<std::string> removePool(Site& site, const catalog::ApiRequest& request) {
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
  co_return "";
}

}  // namespace

base::Task<std::string> scalePool(Site& site, std::string name,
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
  routes.add({"GET", "/drover/pools", "pool.read", "Lists node pools."},
             [&site](const auto&) { return listPools(site); });
  routes.add(
      {"POST", "/drover/pools", "pool.create",
       "Creates a node pool. Body: `Name`, `Provider`, `Options`, `Secret`, `Labels`, `Min`, "
       "`Max`, `CPU`, `Cooldown`, `NodeNanoCPUs`, `NodeMemory`, `Paused`, `Install`.",
       maxRequestBytes, 201},
      [&site](const auto& request) { return createPool(site, request.body); });
  routes.declareMembers(
      "Name Provider Options Secret Labels Min Max CPU Cooldown NodeNanoCPUs NodeMemory Paused "
      "Install ...");
  routes.add({"GET", "/drover/pools/{name}", "pool.read",
              "Returns a node pool with its instances and its last decisions."},
             [&site](const auto& request) { return showPool(site, request.object); });
  routes.add(
      {"POST", "/drover/pools/{name}/update", "pool.update",
       "Changes the members of a node pool that the body has. `Options` and `Labels` are "
       "merged, and null removes one.",
       maxRequestBytes},
      [&site](const auto& request) { return updatePool(site, request.object, request.body); });
  routes.declareMembers(
      "Name Provider Options Secret Labels Min Max CPU Cooldown NodeNanoCPUs NodeMemory Paused "
      "Install ...");
  routes.add({"POST", "/drover/pools/{name}/scale", "pool.scale",
              "Sets the number of a pool's instances. Body: `Size`.", 1024},
             [&site](const auto& request) { return scaleAsRequested(site, request); });
  routes.declareMembers("Size ...");
  routes.add({"DELETE", "/drover/pools/{name}", "pool.remove",
              "Drains and deletes a pool's instances, and then removes the pool. Query: `force` "
              "also deletes hosts with data, and `abandon` keeps all hosts."},
             [&site](const auto& request) { return removePool(site, request); });
}

}  // namespace pools
