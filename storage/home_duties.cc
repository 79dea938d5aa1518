#include "storage/home_duties.h"

#include "base/hash.h"
#include "base/wall_clock.h"

namespace storage {
namespace {

using std::chrono::seconds;

constexpr seconds leastSyncGap(15);
constexpr int64_t verifyEverySeconds = 7 * 24 * 3600, checkArchivesEverySeconds = 3600;

bool isDrainedHere(const cluster::Nodes& nodes) {
  return std::ranges::any_of(nodes.nodeViews(), [](const cluster::NodeView& each) {
    return each.self && each.record.availability == "drain";
  });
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
}

void HomeDuties::reconcile() {
  auto isGone = [this](const auto& each) { return !site_.volumes.find(each.first); };
  std::erase_if(syncedAt_, isGone);
  std::erase_if(expiries_, isGone);
  std::erase_if(seeded_, isGone);
  if (site_.volumes.all().empty()) return;
  // Groups are found by the records of this node's containers.
  const std::optional<cluster::Node> self = site_.peers.find(site_.peers.self());
  if (!self || !self->complete) return;
  const bool isDrained = isDrainedHere(site_.context.nodes);
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (!site_.isHome(volume) || continueOperation(volume)) {
      syncedAt_.erase(id);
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
    schedule(volume, group);
    if (id == group.front().id) scheduleSync(group);
  }
}

bool HomeDuties::continueOperation(const Volume& volume) {
  const bool isBusy = site_.locks.isHeld(captureLock, volume.id);
  if (volume.handover && volume.handover->phase == Handover::Phase::committed) {
    run(volume, "promotion", operations_.arrivals.arrive(volume.id), seconds(1));
  } else if (volume.handover && !isBusy) {
    chores_.run("roll back " + volume.name, operations_.moves.rollBack(volume.id));
  } else if (volume.restore && !isBusy) {
    run(volume, "restore", operations_.restores.resume(volume.id, nullptr), seconds(4));
  }
  const bool isUnderWay = site_.volumes.handoverOf(volume) || volume.restore;
  // A job that is cancelled tells nobody.
  if (isUnderWay) controller_.wakeAfter(milliseconds(500));
  return isUnderWay;
}

void HomeDuties::schedule(const Volume& volume, const std::vector<Volume>& group) {
  const std::string& id = volume.id;
  if (!site_.workers.isChecked(id))
    run(volume, "worker", discardResult(homeWorker(site_, volume)), seconds(4));
  if (!operations_.replicas.isSettled(volume, group))
    run(volume, "replica", operations_.replicas.settle(id), seconds(2));
  // Oversight reports a missing target. The first backup starts as soon as it is added.
  const bool lacksTarget = !whyNoTarget(site_, volume.policy.backupTarget).empty();
  if (lacksTarget) controller_.wakeAfter(seconds(5));
  if (lacksTarget || volume.policy.backupTarget.empty()) site_.reports.setError(id, "backup", "");
  if (volume.policy.replicas > 0 && volume.nodesWith(Role::replica).empty()) return;

  const VolumeStatus status = site_.reports.of(volume);
  const int64_t now = base::unixTime();
  if (!lacksTarget && isDue(volume.policy.backups, status.lastBackup, id))
    run(volume, "backup", backUpScheduled(id), seconds(60), "backup-failed");
  if (isDue(volume.policy.snapshots, status.lastSnapshot, group.front().id))
    run(volume, "snapshot", takeScheduled(id), seconds(60), "snapshot-failed");
  if (status.lastSnapshot > 0 &&
      now >= std::max(status.lastVerify, volume.created) + verifyEverySeconds)
    run(volume, "verification", discardResult(operations_.snapshots.verify(id, "10%", nullptr)),
        seconds(3600), "snapshot-failed");
  if (status.lastSnapshot > 0 && seeded_[id] != volume.nodesWith(Role::replica))
    run(volume, "copy of the snapshots", seedReplicas(volume), seconds(30));
  // Contradictory labels must not make snapshots expire by the default retention.
  const bool mayExpire = volume.policyError.empty() && !site_.locks.isHeld(backupLock, id) &&
                         !chores_.isRunning("retention " + volume.name);
  const bool hasArchives = !volume.nodesWith(Role::archive).empty();
  Expiry& last = expiries_.try_emplace(id, Expiry{status.lastSnapshot, now}).first->second;
  if (mayExpire && (last.snapshot != status.lastSnapshot ||
                    (hasArchives && now >= last.time + checkArchivesEverySeconds))) {
    last = {status.lastSnapshot, now};
    run(volume, "retention", operations_.snapshots.expire(id), seconds(1));
  }
}

void HomeDuties::scheduleSync(const std::vector<Volume>& group) {
  milliseconds interval = milliseconds::max();
  bool hasNewReplica = false;
  for (const Volume& each : group) {
    if (site_.volumes.handoverOf(each) || each.restore) return;
    // The snapshot that is starting includes a sync.
    const bool isStarting =
        !site_.locks.isHeld(snapshotLock, each.id) && chores_.isRunning("snapshot " + each.name);
    if (isStarting || site_.locks.isHeld(captureLock, each.id))
      return controller_.wakeAfter(seconds(1));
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
  const auto last = syncedAt_.find(group.front().id);
  if (last != syncedAt_.end() && site_.context.loop.now() < last->second + interval)
    return controller_.wakeAt(last->second + interval);
  if (chores_.isRunning("sync " + group.front().name)) return;
  syncedAt_[group.front().id] = site_.context.loop.now();
  // Snapshots::sync reports its own errors.
  chores_.run("sync " + group.front().name,
              discardResult(errorOf(operations_.snapshots.sync(group))));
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

// Volumes that share containers, and are due together, get their snapshots at one instant.
base::Task<> HomeDuties::takeScheduled(std::string id) {
  co_await site_.locks.acquire(snapshotLock, id);
  const std::vector<Volume> group = groupOf(site_, site_.volumes.get(id));
  std::vector<std::string> due;
  for (const Volume& each : group) {
    const bool isReady = each.policy.replicas == 0 || !each.nodesWith(Role::replica).empty();
    if (isReady && !site_.locks.isHeld(snapshotLock, each.id) &&
        isDue(each.policy.snapshots, site_.reports.of(each).lastSnapshot, group.front().id))
      due.push_back(each.id);
  }
  if (std::ranges::count(due, id) > 0) co_await operations_.snapshots.take(due, "", nullptr);
}

base::Task<> HomeDuties::seedReplicas(Volume volume) {
  co_await operations_.snapshots.seedReplicas(volume.id);
  seeded_[volume.id] = volume.nodesWith(Role::replica);
}

base::Task<> HomeDuties::backUpScheduled(std::string id) {
  co_await backUp(site_, operations_.snapshots, id, "", nullptr);
  co_await errorOf(operations_.clusterBackup.saveAll());
}

// It was adopted only for a move or a restore, or has lost its labels.
bool HomeDuties::isObsolete(const Volume& volume) const {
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
  co_await site_.context.store.erase(storedVolumeKind, id);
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
