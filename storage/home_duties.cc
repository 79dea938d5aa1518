#include "storage/home_duties.h"

#include "base/hash.h"
#include "base/wall_clock.h"
#include "storage/jobs/drills.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/lost_volumes.h"
#include "storage/jobs/stop_markers.h"

namespace storage {
namespace {

using std::chrono::seconds;

constexpr seconds leastSyncGap(15);
constexpr int64_t verifyEverySeconds = 7 * 24 * 3600, expireEverySeconds = 3600,
                  freeDiskEverySeconds = 300, groupFormsSeconds = 3, setupSeconds = 600;

bool isDrainedHere(const cluster::Nodes& nodes) {
  return std::ranges::any_of(nodes.nodeViews(), [](const cluster::NodeView& each) {
    return each.self && each.record.availability == "drain";
  });
}

bool lacksReplica(const Volume& volume) {
  return volume.policy.replicas > 0 && volume.nodesWith(Role::replica).empty();
}

// Returns the volume's target if this cluster may write to it.
std::optional<Target> ownTargetOf(const Site& site, const Volume& volume) {
  if (volume.policy.backupTarget.empty() || !whyNoTarget(site, volume.policy.backupTarget).empty())
    return std::nullopt;
  Target target = targetNamed(site, volume.policy.backupTarget);
  return target.isReadOnly ? std::nullopt : std::optional(std::move(target));
}

// The first backup of a new application can show a database that is still being initialized.
bool hasOnlyEarlyBackup(const Volume& volume, const VolumeStatus& status) {
  return volume.restoredFrom.empty() && volume.policy.consistency != labels::Consistency::stop &&
         status.lastBackup >= volume.created && status.lastBackup < volume.created + setupSeconds;
}

// Identifies the newest snapshot. Two can end in the same second.
std::pair<int64_t, int64_t> newestOf(const VolumeStatus& status) {
  return {status.lastSnapshot, status.newestSnapshotMs};
}

bool isDiskFull(const VolumeStatus& status) {
  return std::ranges::any_of(status.errors,
                             [](const auto& each) { return isDiskFullError(each.second); });
}

}  // namespace

HomeDuties::HomeDuties(Site& site, Operations& operations)
    : site_(site),
      operations_(operations),
      chores_(site.context, controller_),
      controller_(
          site.context, {.name = "storage", .resync = std::chrono::minutes(1)},
          [this] { reconcile(); }, [this] { chores_.clear(); }) {
  site.volumes.onChange([this] { controller_.wake(); });
  site.reports.onChange([this] { controller_.wakeAfter(seconds(1)); });
  site.context.feed.onObject(targetKind.prefix, [this](const std::string&) {
    chores_.forgetFailures("");
    controller_.wake();
  });
}

void HomeDuties::reconcile() {
  std::erase_if(memories_, [this](const auto& each) { return !site_.volumes.find(each.first); });
  if (site_.volumes.all().empty()) return;
  // Groups are found by the records of this node's containers.
  const std::optional<cluster::Node> self = site_.peers.find(site_.peers.self());
  if (!self || !self->complete) return;
  const bool isDrained = isDrainedHere(site_.context.nodes);
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (!site_.isHome(volume) || continueOperation(volume) || lostInGroup(site_, volume)) {
      memories_.erase(id);
      continue;
    }
    if (site_.locks.isHeld("move", volume.name)) {
      controller_.wakeAfter(seconds(1));
      continue;
    }
    if (isObsolete(volume)) {
      chores_.run("forget " + volume.name, forget(id));
      continue;
    }
    const std::vector<Volume> group = groupOf(site_, volume);
    const auto mover =
        std::ranges::find_if(group, [](const Volume& each) { return each.policy.moves; });
    if (isDrained && mover != group.end() && mover->id == id)
      run(volume, "move", operations_.moves.move(volume.name, "", nullptr), seconds(4));
    if (!isDrained && !chores_.isRunning("move " + volume.name))
      site_.reports.setError(id, "move", "");
    if (labels::Labels now = volume.effectiveLabels(); now != memoryOf(volume).labels) {
      memoryOf(volume).labels = std::move(now);
      chores_.forgetFailures(" " + volume.name);
    }
    if (!operations_.replicas.isSettled(volume, group))
      run(volume, "replica", operations_.replicas.settle(id), seconds(2));
    reportObstacles(volume);
    scheduleGroup(volume);
    scheduleChecks(volume);
    scheduleUpkeep(volume);
    if (id == group.front().id) scheduleSync(group);
  }
}

HomeDuties::Memory& HomeDuties::memoryOf(const Volume& volume) {
  const auto [found, isNew] = memories_.try_emplace(volume.id);
  if (isNew) {
    found->second.expiredAt = base::unixTime();
    found->second.expiredAfter = newestOf(site_.reports.of(volume));
  }
  return found->second;
}

bool HomeDuties::continueOperation(const Volume& volume) {
  const bool isBusy = site_.locks.isHeld(captureLock, volume.id);
  if (volume.handover && volume.handover->phase == Handover::Phase::committed) {
    run(volume, "promotion", operations_.arrivals.arrive(volume.id), seconds(1));
  } else if (volume.handover && !isBusy) {
    auto report = [this, id = volume.id](const std::string& error) {
      site_.reports.setError(id, "move", error);
    };
    chores_.run("roll back " + volume.name, operations_.moves.rollBack(volume.id), report);
  } else if (volume.restore && !isBusy && !site_.volumes.handoverOf(volume)) {
    run(volume, "restore", operations_.restores.resume(volume.id, nullptr), seconds(4));
  }
  const bool isUnderWay = site_.volumes.handoverOf(volume) || volume.restore;
  // A job that is cancelled tells nobody.
  if (isUnderWay) controller_.wakeAfter(milliseconds(500));
  return isUnderWay;
}

void HomeDuties::reportObstacles(const Volume& volume) {
  // Oversight reports a missing target.
  if (!ownTargetOf(site_, volume)) {
    for (const char* each : {activity::backup, activity::targetCheck})
      site_.reports.setError(volume.id, each, "");
  }
  if (volume.policy.backupTarget.empty()) site_.reports.setError(volume.id, activity::drill, "");
  const VolumeStatus status = site_.reports.of(volume);
  if (const auto start = status.errors.find("restore"); start != status.errors.end() &&
                                                        start->second.ends_with(startIsRepeated) &&
                                                        remotelyStoppedContainers(site_).empty())
    site_.reports.setError(volume.id, "restore", "");
  const auto error = status.errors.find("replica");
  if (!lacksReplica(volume) || error == status.errors.end()) return;
  if (volume.policy.snapshots.isOn())
    site_.reports.setError(volume.id, activity::snapshot, error->second, "snapshot-failed");
  if (volume.policy.backups.isOn() && ownTargetOf(site_, volume))
    site_.reports.setError(volume.id, activity::backup, error->second, "backup-failed");
}

// The first volume that is neither down nor lost acts for its group, whenever any of them is due.
void HomeDuties::scheduleGroup(const Volume& volume) {
  if (lacksReplica(volume)) return;
  if (volume.isDump() && isDatabaseStarting(site_, volume))
    return controller_.wakeAfter(seconds(2));
  // The container's other volumes get their objects a moment later.
  const int64_t complete =
      volume.created + (volume.containerLabels.empty() ? groupFormsSeconds : 30);
  if (base::unixTime() < complete &&
      (!volumesLeftOut(site_, volume).empty() || operations_.directories.isBusy()))
    return controller_.wakeAfter(seconds(1));
  const std::vector<Volume> group = snapshotGroupOf(site_, volume);
  const auto first = std::ranges::find_if(group, [this](const Volume& each) {
    return site_.peers.isUp(each.home) && !lostInGroup(site_, each);
  });
  if (first == group.end() || first->id != volume.id) return;
  bool needsSnapshot = false;
  std::vector<std::string> needBackups;
  for (const Volume& each : group) {
    if (site_.peers.isUp(each.home) &&
        (site_.volumes.handoverOf(each) || each.restore || lacksReplica(each)))
      return;
    if (site_.isHome(each) && awaitsCompanions(site_, each)) return;
    // Another node may not have recorded all volumes of that container yet.
    if (!site_.isHome(each) && std::abs(base::unixTime() - each.created) < groupFormsSeconds)
      return controller_.wakeAfter(seconds(1));
    const VolumeStatus status = site_.reports.of(each);
    needsSnapshot =
        isDue(each.policy.snapshots, status.lastSnapshot, group.front().id) || needsSnapshot;
    const bool isRepeated = each.policy.backups.isOn() && hasOnlyEarlyBackup(each, status) &&
                            base::unixTime() > each.created + setupSeconds;
    if ((isRepeated || isDue(each.policy.backups, status.lastBackup, group.front().id)) &&
        ownTargetOf(site_, each))
      needBackups.push_back(each.id);
  }
  // Backups::backUp reports its own errors.
  if (!needBackups.empty())
    chores_.run(
        "backup " + volume.name, backUp(group, std::move(needBackups)), [](const std::string&) {},
        seconds(60));
  if (needsSnapshot)
    run(volume, activity::snapshot,
        discardResult(operations_.snapshots.take(group, {}, nullptr, site_.context.loop.now())),
        seconds(60), "snapshot-failed");
}

void HomeDuties::scheduleChecks(const Volume& volume) {
  if (lacksReplica(volume)) return;
  const std::string& id = volume.id;
  const VolumeStatus status = site_.reports.of(volume);
  if (status.lastSnapshot > 0 &&
      base::unixTime() >= std::max(status.lastVerify, volume.created) + verifyEverySeconds)
    run(volume, activity::verification,
        discardResult(operations_.snapshots.verify(id, "10%", nullptr)), seconds(3600),
        "snapshot-failed");
  const std::optional<Target> target = ownTargetOf(site_, volume);
  if (!target || !volume.initializedTargets.contains(target->id) ||
      !site_.context.leadership.hasQuorum())
    return;
  if (isDue(volume.policy.targetChecks,
            std::max({status.lastTargetCheck, status.targetSince, volume.created}), id))
    run(volume, activity::targetCheck, discardResult(checkTarget(site_, id, false)), seconds(600),
        "backup-failed");
  if (status.lastBackup > 0 && !chores_.isRunning("backup " + volume.name) &&
      isDue(volume.policy.drills, status.lastDrill, id))
    run(volume, activity::drill, drill(id), seconds(3600), "backup-failed");
}

void HomeDuties::scheduleUpkeep(const Volume& volume) {
  const VolumeStatus status = site_.reports.of(volume);
  Memory& memory = memoryOf(volume);
  if (lacksReplica(volume)) return;
  if (status.lastSnapshot > 0 &&
      memory.seeded != std::pair(volume.epoch, volume.nodesWith(Role::replica)))
    run(volume, "copy of the snapshots", seed(volume), seconds(30));
  // Contradictory labels may have been meant to keep more.
  if (!volume.policyError.empty() || site_.locks.isHeld(backupLock, volume.id) ||
      chores_.isRunning("retention " + volume.name))
    return;
  const int64_t now = base::unixTime();
  const bool hasWork = status.lastSnapshot > 0 || !volume.nodesWith(Role::archive).empty();
  const int64_t period = isDiskFull(status) ? freeDiskEverySeconds : expireEverySeconds;
  if (memory.expiredAfter == newestOf(status) && (!hasWork || now < memory.expiredAt + period))
    return;
  memory.expiredAfter = newestOf(status);
  memory.expiredAt = now;
  run(volume, "retention", expireSnapshots(site_, volume.id, isDiskFull(status)), seconds(1));
}

void HomeDuties::scheduleSync(const std::vector<Volume>& group) {
  milliseconds interval = milliseconds::max();
  bool hasNewReplica = false;
  for (const Volume& each : group) {
    if (site_.volumes.handoverOf(each) || each.restore || each.loss) return;
    // The snapshot that is starting includes a sync.
    const bool isStarting =
        !site_.locks.isHeld(snapshotLock, each.id) && chores_.isRunning("snapshot " + each.name);
    if (isStarting || site_.locks.isHeld(captureLock, each.id))
      return controller_.wakeAfter(seconds(1));
    // A sync without this volume would leave the group's copies at different times.
    if (lacksReplica(each) && !site_.reports.of(each).errors.contains("replica")) return;
    if (each.nodesWith(Role::replica).empty()) continue;
    if (each.policy.syncInterval.count() > 0)
      interval = std::min(interval, each.policy.syncInterval);
    const VolumeStatus status = site_.reports.of(each);
    for (const std::string& node : each.nodesWith(Role::replica))
      hasNewReplica = hasNewReplica || (!status.syncedAt.contains(node) && site_.peers.isUp(node));
  }
  // A first copy is no reason to stop the application.
  if (hasNewReplica && strictestConsistency(group) != labels::Consistency::stop)
    interval = std::min<milliseconds>(interval, leastSyncGap);
  if (interval == milliseconds::max()) return;
  std::optional<base::Time>& last = memoryOf(group.front()).syncedAt;
  if (last && site_.context.loop.now() < *last + interval)
    return controller_.wakeAt(*last + interval);
  const std::string key = "sync " + group.front().name;
  if (chores_.isRunning(key)) return;
  last = site_.context.loop.now();
  // Snapshots::sync reports its own errors.
  chores_.run(
      key, sync(group), [](const std::string&) {}, 2 * interval);
}

// Only a pause that was too long has harmed the application, so only that delays the next sync.
base::Task<> HomeDuties::sync(std::vector<Volume> group) {
  const std::string error = co_await errorOf(operations_.snapshots.sync(std::move(group)));
  if (error.starts_with(pauseExceeded)) throw std::runtime_error(error);
}

bool HomeDuties::isDue(const labels::Schedule& schedule, int64_t last,
                       const std::string& spreadBy) {
  if (!schedule.isOn()) return false;
  const int64_t now = base::unixTime();
  // A time in the future comes from a clock that was wrong.
  if (last == 0 || last > now + 3600) return true;
  const int64_t next = schedule.nextAfter(last, base::hashOf(spreadBy));
  if (next > now) controller_.wakeAfter(seconds(std::min<int64_t>(next - now, 3600)));
  return next <= now;
}

// This runs after each start of droverd, so it also frees the space that a killed rollback has
// taken.
base::Task<> HomeDuties::seed(Volume volume) {
  co_await operations_.restores.discardLeftovers(volume);
  co_await seedReplicas(site_, volume.id);
  memoryOf(volume).seeded = {volume.epoch, volume.nodesWith(Role::replica)};
}

base::Task<> HomeDuties::backUp(std::vector<Volume> group, std::vector<std::string> due) {
  const Snapshot scheduled;
  co_await operations_.backups.backUp(std::move(group), std::move(due), scheduled, nullptr);
  co_await errorOf(operations_.clusterBackup.saveAll());
}

// One drill covers all volumes of a container.
base::Task<> HomeDuties::drill(std::string id) {
  const int64_t before = site_.reports.of(site_.volumes.get(id)).lastDrill;
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("drill", "scheduled");
  if (site_.reports.of(site_.volumes.get(id)).lastDrill != before) co_return;
  if (hasOnlyEarlyBackup(site_.volumes.get(id), site_.reports.of(site_.volumes.get(id)))) {
    const std::string error = co_await errorOf(discardResult(runDrill(site_, id, nullptr)));
    if (error.empty()) co_return;
    const std::vector<std::string> due{id};
    co_await backUp(snapshotGroupOf(site_, site_.volumes.get(id)), due);
  }
  co_await runDrill(site_, id, nullptr);
}

// It was adopted only for a move or a restore, or has lost its labels.
bool HomeDuties::isObsolete(const Volume& volume) const {
  // After a cluster restore, it has backups but no snapshot yet.
  if (volume.kind != Volume::Kind::volume && !volume.initializedTargets.empty()) return false;
  return volume.effectiveLabels().empty() && volume.restarts.empty() &&
         volume.holders.size() == volume.holders.count(volume.home) &&
         site_.reports.of(volume).lastSnapshot == 0 && !site_.locks.isHeld("adopt", volume.name) &&
         base::unixTime() > volume.created + 5;
}

base::Task<> HomeDuties::forget(std::string id) {
  Repository repository = co_await Repository::onNode(site_.workers, site_.peers.self(), id);
  const bool hasSnapshots = co_await repository.exists();
  if (hasSnapshots) site_.reports.edit(id, [](VolumeStatus& status) { status.lastSnapshot = 1; });
  if (!isObsolete(site_.volumes.get(id))) co_return;
  // Without the object, "docker volume rm" would not make the worker let go of the volume.
  base::KeyedLock::Guard unmounted = co_await site_.workers.unmountVolume(id);
  if (!isObsolete(site_.volumes.get(id))) co_return;
  co_await site_.context.store.erase(storedVolumeKind, id);
  unmounted.release();
  co_await site_.workers.removeStore(id);
}

void HomeDuties::run(const Volume& volume, const std::string& activity, base::Task<> task,
                     milliseconds firstRetry, const char* hookEvent) {
  auto report = [this, id = volume.id, activity, hookEvent](const std::string& error) {
    site_.reports.setError(id, activity, error, hookEvent);
  };
  chores_.run(activity + " " + volume.name, std::move(task), std::move(report), firstRetry);
}

}  // namespace storage
