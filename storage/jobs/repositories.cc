#include "storage/jobs/repositories.h"

#include "base/digest.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace storage {
namespace {

constexpr int64_t pruneEverySeconds = 24 * 3600;

// Copies a node's repository to incomingRepository. The snapshot lock keeps other jobs from
// changing it.
base::Task<bool> fetchRepository(Site& site, std::string volumeId, std::string from, Worker to) {
  Repository source = co_await Repository::onNode(site.workers, from, volumeId);
  const bool exists = co_await source.exists();
  if (!exists) co_return false;
  co_await runProgram(to, words("clear", std::string("path=") + incomingPath));
  Transfer transfer(
      {source.worker(),
       words(std::string("tree=") + localRepository, std::string("work=") + storePath)},
      {to, words(std::string("store=") + incomingPath, site.workers.minFree())}, nullptr);
  co_await transfer.copy();
  co_return true;
}

base::Task<> copySnapshots(Site& site, std::string volumeId, std::string from, Repository to,
                           Arguments ids) {
  std::string error =
      co_await errorOf(discardResult(fetchRepository(site, volumeId, from, to.worker())));
  if (error.empty()) error = co_await errorOf(to.copyFrom(std::move(ids), incomingRepository));
  co_await runProgram(to.worker(), words("clear", std::string("path=") + incomingPath));
  if (!error.empty()) throw std::runtime_error(error);
}

bool isOnReplica(const Volume& volume, const Snapshot& snapshot) {
  return std::ranges::any_of(snapshot.onNodes, [&](const auto& each) {
    return volume.hasRole(each.first, Role::replica);
  });
}

// `kept` are the snapshots on all nodes.
base::Task<> releaseArchives(Site& site, Volume volume, SnapshotList kept) {
  for (const std::string& node : volume.nodesWith(Role::archive)) {
    auto isOnlyThere = [&](const Snapshot& each) {
      return each.onNodes.contains(node) && !isOnReplica(volume, each);
    };
    if (node == volume.home || base::unixTime() < volume.holders.at(node).keepsCopyUntil ||
        std::ranges::any_of(kept, isOnlyThere))
      continue;
    Directory::Change release = [&](Volume& each) {
      if (!each.hasRole(node, Role::archive) || needsEarlierCopies(site, each)) return false;
      each.holders[node] = {Role::released};
      return true;
    };
    co_await site.volumes.update(volume.id, std::move(release));
  }
}

}  // namespace

bool needsEarlierCopies(const Site& site, const Volume& volume) {
  if (volume.removed) return false;
  const VolumeStatus status = site.reports.of(volume);
  const bool isReplicated = std::ranges::any_of(status.syncedAt, [&](const auto& each) {
    return each.first != volume.home && volume.hasRole(each.first, Role::replica);
  });
  return volume.loss || !site.peers.isUp(volume.home) ||
         (volume.policy.replicas > 0 && !isReplicated);
}

std::string newSnapshotId() {
  return base::sha256(catalog::randomId()).substr(0, 12);
}

std::string datedName(const std::string& prefix) {
  std::string time = base::rfc3339Now().substr(0, 19);
  std::erase_if(time, [](char each) { return each == '-' || each == ':'; });
  time[8] = '-';
  return prefix + "-" + time;
}

base::Task<Repository> prepareRepository(Site& site, Volume volume, std::string node) {
  Repository repository = co_await Repository::onNode(site.workers, node, volume.id);
  bool exists = co_await repository.exists();
  for (const std::string& other : volume.snapshotNodes()) {
    if (exists || other == node || !site.peers.isUp(other)) continue;
    exists = co_await fetchRepository(site, volume.id, other, repository.worker());
    if (exists) co_await repository.adoptIncoming();
  }
  if (!exists) co_await repository.init();
  co_return repository;
}

base::Task<> saveSnapshot(Site& site, Volume volume, std::string node, std::string parent,
                          Snapshot snapshot, Progress progress) {
  Repository repository = co_await prepareRepository(site, volume, std::move(node));
  std::unique_ptr<Exec> process =
      co_await repository.startBackup(std::move(parent), volume, snapshot, std::move(progress));
  co_await repository.finishBackup(std::move(process));
}

base::Task<bool> saveReplica(Site& site, Volume volume, std::string node, Snapshot snapshot) {
  const Worker worker = co_await site.workers.ensure(node, volume.id);
  const Report state =
      co_await runProgram(worker, words("inspect", std::string("store=") + storePath), "state");
  const ReplicaReport::Commit commit = replicaReportOf(state).committed;
  if (commit.sequence == 0) co_return false;
  snapshot.timeMs = std::max<int64_t>(base::unixTime<milliseconds>() - commit.age.count(), 0);
  co_await saveSnapshot(site, std::move(volume), std::move(node), storePath, std::move(snapshot),
                        nullptr);
  co_return true;
}

base::Task<> pruneRepositories(Site& site, Volume volume) {
  for (const std::string& node : volume.snapshotNodes()) {
    if (!site.peers.isUp(node)) continue;
    Repository repository = co_await Repository::onNode(site.workers, node, volume.id);
    co_await repository.prune();
  }
}

base::Task<> seedReplicas(Site& site, std::string id) {
  const base::KeyedLock::Guard lock = co_await site.locks.acquire(snapshotLock, id);
  const Volume volume = site.volumes.get(id);
  std::vector<Repository> replicas;
  for (const std::string& node : volume.nodesWith(Role::replica)) {
    if (!site.peers.isUp(node)) continue;
    Repository repository = co_await prepareRepository(site, volume, node);
    replicas.push_back(std::move(repository));
  }
  SnapshotList all;
  std::vector<std::string> warnings;
  co_await listSnapshots(site, volume, Places::nodes, all, warnings);
  // They were lost with a node, so the next one is due.
  if (all.empty() && warnings.empty())
    site.reports.edit(id, [](VolumeStatus& status) { status.lastSnapshot = 0; });
  std::map<std::string, Arguments> missing;  // by the node that has them
  for (const Snapshot& each : all) {
    if (!each.onNodes.empty() && !isOnReplica(volume, each))
      missing[each.onNodes.begin()->first].push_back(each.onNodes.begin()->second);
  }
  for (const Repository& replica : replicas) {
    for (const auto& each : missing)
      co_await copySnapshots(site, id, each.first, replica, each.second);
  }
}

base::Task<> expireSnapshots(Site& site, std::string id, bool isDiskFull) {
  const base::KeyedLock::Guard lock = co_await site.locks.acquire(snapshotLock, id);
  // The removal would wait for the backup, and keep the next snapshot waiting.
  if (site.locks.isHeld(backupLock, id)) co_return;
  const Volume volume = site.volumes.get(id);
  if (volume.loss) co_return;
  SnapshotList all;
  std::vector<std::string> warnings;
  co_await listSnapshots(site, volume, Places::nodes, all, warnings);
  const SnapshotList expired = co_await expiredIn(site, volume, Places::nodes, all);
  co_await forgetSnapshots(site, id, expired);

  const int64_t now = base::unixTime();
  if (isDiskFull ||
      (!expired.empty() && now >= site.reports.of(volume).lastPrune + pruneEverySeconds)) {
    co_await pruneRepositories(site, volume);
    site.reports.edit(id, [now](VolumeStatus& status) { status.lastPrune = now; });
  }
  std::erase_if(all, [&](const Snapshot& each) {
    return std::ranges::contains(expired, each.id, &Snapshot::id);
  });
  if (warnings.empty()) co_await releaseArchives(site, volume, std::move(all));
}

}  // namespace storage
