#include "operations/zones/zone_controller.h"

#include <algorithm>

#include "base/status.h"
#include "base/wall_clock.h"

namespace zones {
namespace {

using namespace std::chrono_literals;

constexpr base::milliseconds batchDelay = 1s, listEvery = 10min, keepUnused = 5min;
// How long a leader that has just started waits for a live node's records.
constexpr base::milliseconds recordsWithin = 1min;
constexpr base::Backoff retryBackoff(2s, 5min);
constexpr uint64_t failuresToNotify = 5;

std::set<std::string> namesToList(const WantedNames& wanted, const ZoneStatus& status) {
  std::set<std::string> names;
  for (const NameEntry& each : status.names) names.insert({each.name, ownershipName(each.name)});
  for (const auto& each : wanted) names.insert({each.first, ownershipName(each.first)});
  return names;
}

}  // namespace

ZoneController::ZoneController(catalog::Context& c, ingress::Module& ingress,
                               services::ServiceDirectory& directory, providers::Module& providers,
                               ZoneClient& client)
    : c_(c),
      ingress_(ingress),
      directory_(directory),
      providers_(providers),
      client_(client),
      controller_(
          c, {.name = "zones", .runsOn = catalog::RunsOn::leader, .delay = batchDelay},
          [this] { reconcile(); }, [this] { progress_.clear(); }) {
  const auto wakeIfUsed = [this](const auto&...) {
    if (!progress_.empty()) controller_.wake();
  };
  c.store.watch(zoneKind, [this](const auto&...) { controller_.wake(); });
  c.store.watch(statusKind, wakeIfUsed);
  c.feed.on(catalog::containerKind, {wakeIfUsed, wakeIfUsed});
  c.feed.on(ingress::exposureKind, {wakeIfUsed, wakeIfUsed});
  ingress.starting.onChange(wakeIfUsed);
  directory.onChange(wakeIfUsed);
}

std::string ZoneController::owner() const {
  return "drover/" + c_.nodes.clusterId() + "/" + c_.view.environmentId();
}

bool ZoneController::mayAct() const {
  const auto hasReported = [](const cluster::Node& node) { return node.complete || !node.up; };
  return c_.leadership.isLeader() && c_.leadership.hasQuorum() &&
         c_.leadership.isSynced(c_.leadership.enteredAt() + recordsWithin, hasReported);
}

base::Task<std::vector<NameEntry>> ZoneController::preview(Zone zone) {
  Zones zones = c_.store.list(zoneKind);
  zones[zone.id] = zone;
  const WantedNames wanted = wantedNames(zones, c_, ingress_, directory_)[zone.id];
  std::set<std::string> names = namesToList(wanted, {});
  names.insert(zone.name);
  const Listing listing = co_await client_.list(zone, std::move(names));
  co_return planZone(zone, owner(), wanted, listing, [](const std::string&) {
    return false;
  }).names;
}

void ZoneController::reconcile() {
  const Zones zones = c_.store.list(zoneKind);
  std::erase_if(progress_, [&zones](const auto& each) { return !zones.contains(each.first); });
  if (zones.empty() || !mayAct()) return;
  std::map<std::string, WantedNames> wanted = wantedNames(zones, c_, ingress_, directory_);
  for (const auto& [id, zone] : zones) {
    std::shared_ptr<Progress>& progress = progress_[id];
    if (!progress) progress = std::make_shared<Progress>();
    if (zone.isPurging) wanted[id].clear();
    const bool hasNewWork = progress->serial != zone.serial ||
                            (progress->refusedFor && *progress->refusedFor != wanted[id]);
    if (progress->isBusy) {
      controller_.wakeAfter(batchDelay);
    } else if (!hasNewWork && c_.loop.now() < progress->retryAt) {
      controller_.wakeAt(progress->retryAt);
    } else {
      controller_.spawn(run(zone, std::move(wanted[id]), progress));
    }
  }
}

base::Task<> ZoneController::run(Zone zone, WantedNames wanted,
                                 std::shared_ptr<Progress> progress) {
  progress->isBusy = true;
  progress->refusedFor.reset();
  ZoneStatus status = c_.store.get(statusKind, zone.id).value_or(ZoneStatus());
  // Another node was the leader meanwhile, as during a partition, and may have changed records.
  if (status != progress->reported) progress->listAt = {};
  base::Status synced;
  try {
    co_await sync(zone, wanted, *progress, status);
  } catch (const std::exception& error) {  // of any kind, or the zone would stay busy
    synced = base::Status::failed(error.what());
  }
  const bool wasFailing = status.keepsFailing;
  if (synced.ok()) {
    progress->failures = 0;
    progress->refusals.clear();
  } else {
    if (synced.why() != status.error)
      c_.log.warn("failed to sync a zone", {{"zone", zone.name}, {"reason", synced.why()}});
    progress->listAt = {};
    progress->retryAt = c_.loop.now() + retryBackoff.delayAfter(progress->failures++);
    controller_.wakeAt(progress->retryAt);
  }
  status.serial = zone.serial;
  status.error = synced.why();
  status.keepsFailing = !synced.ok() && (wasFailing || progress->failures >= failuresToNotify);
  base::Status stored;
  if (synced.ok() && zone.isPurging) {
    stored = co_await base::statusOf(c_.store.erase(zoneKind, zone.id));
    if (stored.ok()) stored = co_await base::statusOf(c_.store.erase(statusKind, zone.id));
  } else {
    stored = co_await base::statusOf(report(zone, status));
    progress->reported = status;
  }
  if (!stored.ok())
    c_.log.warn("failed to store a zone's status", {{"zone", zone.name}, {"reason", stored.why()}});
  if (stored.ok() && status.keepsFailing && !wasFailing)
    providers_.notify({"zone", zone.name, status.error});
  progress->isBusy = false;
}

base::Task<> ZoneController::sync(const Zone& zone, const WantedNames& wanted, Progress& progress,
                                  ZoneStatus& status) {
  const auto isListed = [&progress](const auto& each) {
    return progress.listed.contains(each.first);
  };
  const bool isUpdated = std::exchange(progress.serial, zone.serial) != zone.serial;
  if (isUpdated || c_.loop.now() >= progress.listAt || !std::ranges::all_of(wanted, isListed)) {
    progress.retryAt = {};
    progress.listed = namesToList(wanted, status);
    progress.listing = co_await client_.list(zone, progress.listed);
    progress.listAt = c_.loop.now() + listEvery;
    status.syncedAt = base::unixTime();
  }
  const Plan next = plan(zone, wanted, progress);
  status.names = next.names;
  if (next.changes.empty()) co_return;
  // The next leader must know the new names, because some providers cannot list a whole zone.
  co_await report(zone, status);
  const std::vector<Batch> batches = batchesOf(next.changes, progress.refusals);
  base::Status applied;
  for (auto each = batches.begin(); each != batches.end() && applied.ok(); ++each)
    applied = co_await base::statusOf(apply(zone, *each, wanted, progress));
  status.names = plan(zone, wanted, progress).names;
  applied.throwIfFailed();
  status.syncedAt = base::unixTime();
}

base::Task<> ZoneController::apply(const Zone& zone, const Batch& batch, const WantedNames& wanted,
                                   Progress& progress) {
  if (!mayAct() || !c_.store.get(zoneKind, zone.id))
    throw base::ApiError(503,
                         "the sync was interrupted, because the leader or the quorum has changed");
  try {
    co_await client_.apply(zone, batch);
  } catch (const base::ApiError& error) {
    const auto* ofProvider = dynamic_cast<const providers::ProviderError*>(&error);
    if (ofProvider && ofProvider->isThrottled) throw;
    for (const Change& each : batch) progress.refusals[changedName(each)]++;
    progress.refusedFor = wanted;
    if (batch.size() > 1) throw;
    throw base::ApiError(502, "cannot change " + changedName(batch[0]) + ": " + error.what());
  }
  for (const Change& each : batch) {
    applyTo(progress.listing, each);
    progress.refusals.erase(changedName(each));
  }
  c_.log.info("zone changed", {{"zone", zone.name}, {"names", batch.size()}});
}

Plan ZoneController::plan(const Zone& zone, const WantedNames& wanted, Progress& progress) {
  const base::Time now = c_.loop.now();
  // A node whose containers are unknown may still use a name.
  const bool knowsAllUses = std::ranges::all_of(c_.nodes.nodes(), &cluster::Node::complete);
  const std::map<std::string, base::Time> known = std::exchange(progress.expiresAt, {});
  return planZone(zone, owner(), wanted, progress.listing, [&](const std::string& name) {
    const base::Time expiresAt = known.contains(name) ? known.at(name) : now + keepUnused;
    progress.expiresAt[name] = expiresAt;
    if (now < expiresAt) controller_.wakeAt(expiresAt);
    return zone.isPurging || (now >= expiresAt && knowsAllUses);
  });
}

base::Task<> ZoneController::report(const Zone& zone, const ZoneStatus& status) {
  if (c_.store.get(statusKind, zone.id) == status) co_return;
  const auto replace = [&](std::optional<ZoneStatus>& stored) {
    stored = status;
    return c_.leadership.isLeader() && c_.store.get(zoneKind, zone.id);
  };
  co_await c_.store.update(statusKind, zone.id, replace);
}

}  // namespace zones
