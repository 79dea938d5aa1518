#include "storage/jobs/snapshots.h"

#include "base/digest.h"
#include "base/wall_clock.h"

namespace storage {
namespace {

constexpr int64_t pruneEverySeconds = 24 * 3600;

base::Task<> listOnNode(Site& site, std::string volumeId, std::string node, SnapshotList& all,
                        std::vector<std::string>& warnings) {
  try {
    Repository repository = co_await Repository::onNode(site.workers, node, std::move(volumeId));
    const std::string json = co_await repository.list();
    addSnapshots(all, json, &Snapshot::onNodes, node);
  } catch (const std::exception& error) {
    warnings.push_back("the snapshots on node " + site.peers.nameOf(node) +
                       " are missing from the list: " + error.what());
  }
}

}  // namespace

std::string newSnapshotId() {
  return base::sha256(catalog::randomId()).substr(0, 12);
}

base::Task<SnapshotList> listSnapshots(Site& site, Volume volume,
                                       std::vector<std::string>& warnings) {
  SnapshotList all;
  std::vector<base::Task<>> lists;
  for (const std::string& node : volume.snapshotNodes()) {
    if (site.peers.find(node)) lists.push_back(listOnNode(site, volume.id, node, all, warnings));
  }
  co_await runAll(std::move(lists));
  co_return all;
}

base::Task<> forgetSnapshots(Site& site, std::string volumeId, SnapshotList snapshots) {
  std::map<std::string, Arguments> byNode;
  for (const Snapshot& each : snapshots) {
    for (const auto& [node, id] : each.onNodes) byNode[node].push_back(id);
  }
  for (const auto& each : byNode) {
    Repository repository = co_await Repository::onNode(site.workers, each.first, volumeId);
    co_await repository.forget(each.second);
  }
}

Snapshots::Snapshots(Site& site, Writers& writers) : site_(site), writers_(writers) {
  site.context.metrics.counter("drover_volume_sent_bytes_total",
                               "Compressed bytes that this node has sent to replicas.",
                               [this] { return static_cast<double>(sentBytes_); });
}

// Throws if the volume cannot be captured now.
std::vector<Volume> Snapshots::currentGroup(const std::string& id) const {
  const Volume& volume = site_.volumes.get(id);
  std::vector<Volume> group = groupOf(site_, volume);
  for (const Volume& each : group) {
    if (!site_.isHome(each) || site_.volumes.handoverOf(each) || each.restore)
      throw base::ApiError(409, "volume " + each.name + " is being moved, restored or removed");
  }
  return group;
}

base::Task<> Snapshots::sync(std::vector<Volume> group) {
  const Locks::Guard lock = co_await site_.locks.acquire(captureLock, idsOf(group));
  // A move or a restore may have had the lock.
  if (std::ranges::any_of(group, [this](const Volume& each) {
        const Volume* now = site_.volumes.find(each.id);
        return !now || !site_.isHome(*now) || site_.volumes.isHeld(*now);
      }))
    co_return;
  SyncRound round(site_, nullptr);
  co_await syncLocked(round, currentGroup(group.front().id), false);
}

// A replica that was changed from outside is noticed at the end, and repaired by a second round.
base::Task<> Snapshots::syncLocked(SyncRound& round, std::vector<Volume> group, bool verifies) {
  std::string error = co_await errorOf(syncOnce(round, group, verifies));
  auto isModified = [](const auto& each) { return each.second.ends_with("copied again"); };
  if (std::ranges::any_of(round.errors, isModified)) {
    site_.context.log.warn("replica was changed from outside", {{"volume", group.front().name}});
    round.lanes.clear();
    round.errors.clear();
    error = co_await errorOf(syncOnce(round, group, verifies));
  }
  for (const Volume& each : group) {
    std::string own = error;
    for (const std::string& node : each.nodesWith(Role::replica)) {
      if (own.empty() && round.errors.contains(node)) own = round.errors[node];
    }
    if (each.policy.replicas > 0) site_.reports.setError(each.id, "sync", own);
  }
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Snapshots::syncOnce(SyncRound& round, std::vector<Volume> group, bool verifies) {
  for (const Volume& each : group) {
    for (const std::string& node : each.nodesWith(Role::replica)) round.add(each, node, verifies);
  }
  if (round.lanes.empty()) co_return;
  co_await round.run(writers_);
  for (const SyncRound::Lane& lane : round.lanes) {
    if (!lane.transfer) continue;
    sentBytes_ += lane.transfer->committed["sent"];
    site_.reports.edit(lane.volume.id, [&](VolumeStatus& status) {
      std::erase_if(status.syncedAt, [&](const auto& each) {
        return !lane.volume.hasRole(each.first, Role::replica);
      });
      status.syncedAt[lane.node] = round.capturedAtMs;
      status.pauseMs = round.pause.count();
      status.sentBytes = lane.transfer->committed["sent"];
    });
  }
}

base::Task<std::string> Snapshots::take(std::vector<std::string> ids, std::string name,
                                        Progress progress) {
  const Locks::Guard repositories = co_await site_.locks.acquire(snapshotLock, ids);
  const std::vector<std::string> groupIds = idsOf(groupOf(site_, site_.volumes.get(ids.front())));
  Locks::Guard files = co_await site_.locks.acquire(captureLock, groupIds);
  const std::vector<Volume> group = currentGroup(ids.front());
  const Snapshot snapshot{newSnapshotId(), 0, std::move(name)};
  Savings savings;
  co_await writers_.withHooks(group, capture(group, ids, snapshot, progress, savings));
  // Syncs go on while restic reads the replicas, which apply them afterwards.
  files.release();
  co_await finish(std::move(savings), ids, snapshot);
  co_return snapshot.id;
}

base::Task<> Snapshots::takeStopped(Volume volume, std::string name, Progress progress) {
  const std::vector<std::string> ids{volume.id};
  const Snapshot snapshot{newSnapshotId(), 0, std::move(name)};
  volume.policy.consistency = labels::Consistency::none;
  // Without a reachable replica, it is kept on the home.
  std::erase_if(volume.holders, [this](const auto& each) { return !site_.peers.isUp(each.first); });
  const std::vector<Volume> group{std::move(volume)};
  Savings savings;
  co_await capture(group, ids, snapshot, std::move(progress), savings);
  co_await finish(std::move(savings), ids, snapshot);
}

base::Task<> Snapshots::capture(std::vector<Volume> group, std::vector<std::string> ids,
                                Snapshot snapshot, Progress progress, Savings& savings) {
  auto isWanted = [&](const Volume& each) { return std::ranges::count(ids, each.id) > 0; };
  auto hasReplica = [](const Volume& each) { return !each.nodesWith(Role::replica).empty(); };
  bool needsSync = false;
  for (const Volume& each : group) {
    if (isWanted(each) && !hasReplica(each)) co_await saveDirectly(each, snapshot, progress);
    needsSync = needsSync || (isWanted(each) && hasReplica(each));
  }
  if (!needsSync) co_return;
  SyncRound round(site_, progress);
  co_await syncLocked(round, group, false);
  snapshot.timeMs = round.capturedAtMs;
  std::map<std::string, std::string> errors;  // by volume
  for (const SyncRound::Lane& lane : round.lanes) {
    if (!isWanted(lane.volume)) continue;
    try {
      if (!lane.transfer) throw std::runtime_error(round.errors[lane.node]);
      if (lane.transfer->applied["postponed"])
        throw std::runtime_error("an earlier snapshot is still being saved");
      Repository repository = co_await prepareRepository(lane.volume, lane.node);
      std::unique_ptr<Exec> process =
          co_await repository.startBackup(storePath, lane.volume.name, snapshot, progress);
      savings.push_back({lane.volume.id, std::move(repository), std::move(process)});
    } catch (const std::exception& error) {
      errors[lane.volume.id] = error.what();
    }
  }
  for (const Saving& each : savings) errors.erase(each.volume);
  if (!errors.empty()) throw std::runtime_error(errors.begin()->second);
}

base::Task<> Snapshots::saveDirectly(Volume volume, Snapshot snapshot, Progress progress) {
  co_await homeWorker(site_, volume);
  const Repository repository = co_await prepareRepository(volume, site_.peers.self());
  std::function<base::Task<bool>()> save =
      std::bind_front(&Snapshots::saveLive, this, repository, volume.name, snapshot, progress);
  if (volume.policy.consistency == labels::Consistency::pause)
    throw base::ApiError(409, "the volume has no replica yet; try again in a moment");
  if (volume.policy.consistency == labels::Consistency::none) {
    co_await save();
  } else {
    const std::vector<Volume> alone{volume};
    co_await writers_.hold(alone, std::move(save), nullptr);
  }
}

base::Task<bool> Snapshots::saveLive(Repository repository, std::string name, Snapshot snapshot,
                                     Progress progress) {
  snapshot.timeMs = base::unixTime<milliseconds>();
  std::unique_ptr<Exec> process =
      co_await repository.startBackup("/data", name, snapshot, progress);
  co_await repository.finishBackup(std::move(process));
  co_return true;
}

// A snapshot counts if one replica has saved it.
base::Task<> Snapshots::finish(Savings savings, std::vector<std::string> ids, Snapshot snapshot) {
  std::map<std::string, std::string> errors;  // by volume
  std::set<std::string> saved;
  for (Saving& each : savings) {
    const std::string error =
        co_await errorOf(each.repository.finishBackup(std::move(each.process)));
    if (error.empty()) saved.insert(each.volume);
    if (!error.empty()) errors[each.volume] = error;
  }
  for (const std::string& id : ids) {
    if (errors.contains(id) && !saved.contains(id)) throw std::runtime_error(errors[id]);
    site_.reports.edit(id, [](VolumeStatus& status) { status.lastSnapshot = base::unixTime(); });
    site_.reports.setError(id, "snapshot", errors[id], "snapshot-failed");
    site_.reports.emit(site_.volumes.get(id), "snapshot", {{"snapshot", snapshot.id}});
  }
}

base::Task<> Snapshots::seedReplicas(std::string id) {
  const Locks::Guard lock = co_await site_.locks.acquire(snapshotLock, id);
  const Volume volume = site_.volumes.get(id);
  for (const std::string& node : volume.nodesWith(Role::replica)) {
    if (site_.peers.isUp(node)) co_await prepareRepository(volume, node);
  }
}

base::Task<Repository> Snapshots::prepareRepository(Volume volume, std::string node) {
  Repository repository = co_await Repository::onNode(site_.workers, node, volume.id);
  bool exists = co_await repository.exists();
  for (const std::string& other : volume.snapshotNodes()) {
    if (exists || other == node || !site_.peers.isUp(other)) continue;
    exists = co_await copyRepository(volume, other, repository.worker());
  }
  if (!exists) co_await repository.init();
  co_return repository;
}

// The snapshot lock keeps other jobs from changing the source.
base::Task<bool> Snapshots::copyRepository(Volume volume, std::string from, Worker to) {
  Repository source = co_await Repository::onNode(site_.workers, from, volume.id);
  const bool exists = co_await source.exists();
  if (!exists) co_return false;
  const std::string store = storePath, incoming = store + "/incoming";
  co_await runProgram(to, words("clear", "path=" + incoming));
  Transfer transfer({source.worker(), words("tree=" + store + "/repository", "work=" + store)},
                    {to, words("store=" + incoming, site_.workers.minFree())}, nullptr);
  co_await transfer.copy();
  co_await runProgram(
      to, words("rename", "from=" + incoming + "/volume", "to=" + store + "/repository"));
  co_return true;
}

base::Task<std::string> Snapshots::verify(std::string id, std::string dataSubset,
                                          Progress progress) {
  const Locks::Guard repositories = co_await site_.locks.acquire(snapshotLock, id);
  const std::vector<std::string> groupIds = idsOf(groupOf(site_, site_.volumes.get(id)));
  Locks::Guard files = co_await site_.locks.acquire(captureLock, groupIds);
  SyncRound round(site_, progress);
  co_await syncLocked(round, currentGroup(id), true);
  files.release();
  if (!round.errors.empty()) throw std::runtime_error(round.errors.begin()->second);
  std::string result = "The replicas and the snapshots are intact.";
  for (const SyncRound::Lane& lane : round.lanes) {
    if (lane.transfer->ready["damaged"] == 0) continue;
    result = "Repaired " + std::to_string(lane.transfer->ready["damaged"]) +
             " damaged files in the replica on node " + site_.peers.nameOf(lane.node) +
             ". Snapshots that were taken since the last verification may contain them.";
    site_.reports.notify("snapshot-failed", "volume " + lane.volume.name + ": " + result);
  }
  for (const std::string& node : site_.volumes.get(id).snapshotNodes()) {
    if (!site_.peers.find(node)) continue;
    Repository repository = co_await Repository::onNode(site_.workers, node, id);
    co_await repository.check(dataSubset);
  }
  site_.reports.edit(id, [](VolumeStatus& status) { status.lastVerify = base::unixTime(); });
  co_return result;
}

base::Task<> Snapshots::expire(std::string id) {
  const Locks::Guard lock = co_await site_.locks.acquire(snapshotLock, id);
  // The removal would wait for the backup, and keep the next snapshot waiting.
  if (site_.locks.isHeld(backupLock, id)) co_return;
  const Volume volume = site_.volumes.get(id);
  std::vector<std::string> warnings;
  const SnapshotList all = co_await listSnapshots(site_, volume, warnings);
  const SnapshotList expired = expiredSnapshots(all, volume.policy.snapshotsKept);
  co_await forgetSnapshots(site_, id, expired);

  const int64_t now = base::unixTime();
  const bool prunes =
      !expired.empty() && now >= site_.reports.of(volume).lastPrune + pruneEverySeconds;
  for (const std::string& node : volume.snapshotNodes()) {
    if (!prunes || !site_.peers.isUp(node)) continue;
    Repository repository = co_await Repository::onNode(site_.workers, node, id);
    co_await repository.prune();
  }
  if (prunes) site_.reports.edit(id, [now](VolumeStatus& status) { status.lastPrune = now; });

  for (const std::string& node : volume.nodesWith(Role::archive)) {
    auto isOnlyThere = [&](const Snapshot& each) {
      return each.onNodes.contains(node) &&
             std::ranges::count(expired, each.id, &Snapshot::id) == 0 &&
             std::ranges::none_of(each.onNodes, [&](const auto& other) {
               return volume.hasRole(other.first, Role::replica);
             });
    };
    if (!warnings.empty() || node == volume.home || now < volume.holders.at(node).keepsCopyUntil ||
        std::ranges::any_of(all, isOnlyThere))
      continue;
    Directory::Change release = [&](Volume& each) {
      if (!each.hasRole(node, Role::archive)) return false;
      each.holders[node] = {Role::released};
      return true;
    };
    co_await site_.volumes.update(id, std::move(release));
  }
}

}  // namespace storage
