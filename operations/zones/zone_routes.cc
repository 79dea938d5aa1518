#include "operations/zones/zone_routes.h"

#include "base/rfc3339.h"
#include "cluster/environment_keys.h"
#include "labels/text.h"

namespace zones {
namespace {

constexpr size_t maxSpecBytes = size_t{64} * 1024, maxZones = 100;
constexpr base::milliseconds passWithin(300'000), passPoll(100);

}  // namespace

ZoneRoutes::ZoneRoutes(catalog::Context& c, providers::Programs& programs,
                       ZoneController& controller)
    : c_(c), programs_(programs), controller_(controller) {
  c.routes.add({"GET", "/drover/zones", "zone.read", catalog::Target::none, "Lists the DNS zones."},
               [this](const auto&) { return list(); });
  c.routes.add<api::ZoneSpec>(
      {"POST", "/drover/zones?dry-run:boolean", "zone.create", catalog::Target::none,
       "Adds a DNS zone, if its provider can list it. With `dry-run`, it responds with 200 and a "
       "list of [ZoneName](#zonename) instead.",
       maxSpecBytes, 201},
      [this](const auto& request, const auto& body) { return create(request, body); });
  c.routes.add(
      {"GET", "/drover/zones/{name}", "zone.read", catalog::Target::none, "Returns a DNS zone."},
      [this](const auto& request) { return shown(find(request.object)); });
  c.routes.add({"GET", "/drover/zones/{name}/records", "zone.read", catalog::Target::none,
                "Lists the names of a DNS zone, with their states and records."},
               [this](const auto& request) {
                 return base::Encoded<std::vector<api::ZoneName>>{
                     namesJson(statusOf(find(request.object)).names)};
               });
  c.routes.add<api::ZoneSpec>(
      {"POST", "/drover/zones/{name}/update", "zone.update", catalog::Target::none,
       "Changes the given members of a DNS zone.", maxSpecBytes},
      [this](const auto& request, const auto& body) { return update(request.object, body); });
  c.routes.add({"POST", "/drover/zones/{name}/sync", "zone.sync", catalog::Target::none,
                "Lists a DNS zone now, and corrects its records."},
               [this](const auto& request) { return sync(request.object); });
  c.routes.add(
      {"DELETE", "/drover/zones/{name}?purge:boolean", "zone.remove", catalog::Target::none,
       "Removes a DNS zone. With `purge`, first deletes the records that drover created."},
      [this](const auto& request) { return remove(request); });
}

Zone ZoneRoutes::find(const std::string& name) const {
  for (auto& [id, zone] : c_.store.list(zoneKind)) {
    if (zone.name == canonicalName(name) || id == name) return std::move(zone);
  }
  throw base::ApiError(404, "no such zone: " + labels::shown(name));
}

ZoneStatus ZoneRoutes::statusOf(const Zone& zone) const {
  return c_.store.get(statusKind, zone.id).value_or(ZoneStatus());
}

api::Zone ZoneRoutes::shown(const Zone& zone) const {
  return shownZone(zone, statusOf(zone));
}

std::vector<api::Zone> ZoneRoutes::list() const {
  std::vector<api::Zone> all;
  for (const auto& [id, zone] : c_.store.list(zoneKind)) all.push_back(shown(zone));
  std::ranges::sort(all, {}, &api::Zone::name);
  return all;
}

// In all environments.
void ZoneRoutes::requireUnused(const std::string& name) const {
  bool isUsed = false;
  const auto compare = [&](const std::string& key, const cluster::ObjectVersion& stored) {
    if (!cluster::splitKey(key).key.starts_with(zoneKind.prefix)) return;
    isUsed |= decodeZone("", stored).value_or(Zone()).name == name;
  };
  c_.agent.eachObject(zoneKind.prefix, compare);
  c_.agent.eachObject(cluster::environmentKeys, compare);
  if (isUsed)
    throw base::ApiError(409, "zone " + name + " already exists in this or another environment");
  if (c_.store.list(zoneKind).size() >= maxZones)
    throw base::ApiError(400, "an environment can have at most 100 zones");
}

base::Task<> ZoneRoutes::insert(Zone zone) {
  requireUnused(zone.name);
  co_await c_.store.create(zoneKind, zone.id, zone, catalog::Wait::allNodes, zone.name);
}

base::Task<base::Encoded<api::Zone>> ZoneRoutes::create(const catalog::ApiRequest& request,
                                                        const api::ZoneSpec& body) {
  Zone zone;
  changeZone(body, zone);
  zone.id = catalog::randomId();
  zone.createdAt = base::rfc3339Now();
  requireUnused(zone.name);
  co_await programs_.check("zone", zone.account);
  const std::vector<NameEntry> names = co_await controller_.preview(zone);
  if (request.query.flag("dry-run")) {
    request.extras.status = 200;
    co_return base::Encoded<api::Zone>{namesJson(names)};
  }
  std::function<base::Task<>()> work = [this, zone] { return insert(zone); };
  co_await c_.whole.store.withLease("zones", "add zone " + zone.name, std::move(work));
  co_return base::Encoded<api::Zone>{base::encodeJson(shown(zone))};
}

base::Task<> ZoneRoutes::edit(Zone zone, std::function<void(Zone&)> change) {
  const auto next = [&](std::optional<Zone>& stored) {
    if (!stored) throw base::ApiError(404, "no such zone: " + zone.name);
    change(*stored);
    stored->serial++;
    return true;
  };
  co_await c_.store.update(zoneKind, zone.id, next, catalog::Wait::allNodes, zone.name);
}

// Throws the error of the leader's next pass.
base::Task<> ZoneRoutes::awaitPass(Zone zone) {
  const uint64_t serial = c_.store.get(zoneKind, zone.id).value_or(zone).serial;
  for (const base::Time deadline = c_.loop.now() + passWithin; c_.loop.now() < deadline;) {
    if (!c_.store.get(zoneKind, zone.id)) co_return;
    const ZoneStatus status = statusOf(zone);
    if (status.serial >= serial && status.error.empty()) co_return;
    if (status.serial >= serial)
      throw base::ApiError(502,
                           "zone " + zone.name + ": " + status.error + "; drover keeps trying");
    co_await base::sleepFor(c_.loop, passPoll);
  }
  throw base::ApiError(
      504, "zone " + zone.name + " is still being synced; see \"docker drover zone ls\"");
}

base::Task<api::Zone> ZoneRoutes::update(std::string name, const api::ZoneSpec& body) {
  const Zone before = find(name);
  std::function<void(Zone&)> change = [&body](Zone& zone) { changeZone(body, zone); };
  Zone zone = before;
  change(zone);
  if (zone.account != before.account) {
    co_await programs_.check("zone", zone.account);
    co_await controller_.preview(zone);
  }
  co_await edit(zone, std::move(change));
  co_return shown(find(zone.id));
}

base::Task<api::Zone> ZoneRoutes::sync(std::string name) {
  const Zone zone = find(name);
  std::function<void(Zone&)> nothing = [](Zone&) {};
  co_await edit(zone, std::move(nothing));
  co_await awaitPass(zone);
  co_return shown(find(name));
}

base::Task<> ZoneRoutes::remove(const catalog::ApiRequest& request) {
  const Zone zone = find(request.object);
  if (request.query.flag("purge")) {
    std::function<void(Zone&)> purge = [](Zone& stored) { stored.isPurging = true; };
    co_await edit(zone, std::move(purge));
    co_await awaitPass(zone);
  } else {
    co_await c_.store.erase(zoneKind, zone.id, catalog::Wait::allNodes, zone.name);
    co_await c_.store.erase(statusKind, zone.id, catalog::Wait::quorum, zone.name);
  }
}

}  // namespace zones
