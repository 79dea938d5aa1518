#include "storage/jobs/backups.h"

#include <openssl/rand.h>

#include <array>

#include "base/digest.h"
#include "base/wall_clock.h"

namespace storage {
namespace {

std::string newRecoveryKey() {
  std::array<unsigned char, 32> bytes{};
  if (RAND_bytes(bytes.data(), bytes.size()) != 1) throw std::runtime_error("no random numbers");
  return base::sha256({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

void requireFreeName(const Site& site, const std::string& name) {
  for (const auto& [id, each] : site.context.store.list(targetKind)) {
    if (each.name == name) throw base::ApiError(409, "backup target " + name + " already exists");
  }
}

base::Task<> createRecoveryKey(Site& site) {
  if (!recoveryKeyOf(site).empty()) co_return;
  const std::string key = newRecoveryKey();
  co_await site.context.store.create(recoveryKeyKind, catalog::randomId(), key);
}

base::Task<> storeTarget(Site& site, Target target) {
  requireFreeName(site, target.name);
  co_await site.context.store.create(targetKind, target.id, target);
}

base::Task<> proveTarget(Site& site, Target target) {
  Repository repository =
      co_await Repository::onTarget(site.workers, site.peers.self(), target, clusterRepository);
  bool exists = co_await repository.exists();
  if (exists) {
    co_await repository.forget(words("--tag=none", "--keep-last=1"));  // writes a lock
  } else {
    co_await repository.init();
    exists = co_await repository.exists();
  }
  if (!exists) throw std::runtime_error("it does not return what was written to it");
}

// An empty directory in place of an unmounted one must not become a new, empty backup.
base::Task<> openBackups(Site& site, Repository& repository, Volume volume, Target target) {
  bool exists = co_await repository.exists();
  if (!exists && !volume.initializedTargets.contains(target.id)) {
    Repository cluster = repository.sibling(clusterRepository);
    exists = co_await cluster.exists();
    if (exists) co_await repository.init(true);
  }
  if (!exists)
    throw std::runtime_error("backup target " + target.name + " has no repository on node " +
                             repository.worker().node.name +
                             "; check that it is mounted. To start again from empty, remove the "
                             "target and add it again");
  Directory::Change remember = [&](Volume& each) {
    return each.initializedTargets.insert(target.id).second;
  };
  co_await site.volumes.update(volume.id, std::move(remember));
}

base::Task<> expireBackups(Repository& repository, Volume volume) {
  const std::string json = co_await repository.list();
  SnapshotList all;
  addSnapshots(all, json, &Snapshot::onTargets, "");
  Arguments expired;
  for (Snapshot& each : expiredSnapshots(all, volume.policy.backupsKept))
    expired.push_back(each.onTargets[""]);
  if (expired.empty()) co_return;
  expired.emplace_back("--prune");
  co_await repository.forget(std::move(expired));
}

}  // namespace

Target targetNamed(const Site& site, const std::string& name) {
  for (auto& [id, each] : site.context.store.list(targetKind)) {
    if (each.name == name) return std::move(each);
  }
  throw base::ApiError(404, whyNoTarget(site, name));
}

std::string whyNoTarget(const Site& site, const std::string& name) {
  auto isNamed = [&](const auto& each) { return each.second.name == name; };
  if (name.empty() || std::ranges::any_of(site.context.store.list(targetKind), isNamed)) return {};
  return "there is no backup target " + name + "; add it with \"docker drover backup target add\"";
}

std::string recoveryKeyOf(const Site& site) {
  const std::map<std::string, std::string> keys = site.context.store.list(recoveryKeyKind);
  return keys.empty() ? "" : keys.begin()->second;
}

std::string backupPathOf(const Volume& volume) {
  return "volumes/" + volume.backupId;
}

base::Task<std::string> addTarget(Site& site, std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  Target target = requestedTarget(json);
  target.id = catalog::randomId();
  target.name = base::text(json, "Name");
  if (!isPlainName(target.name))
    throw base::ApiError(400, "a target's name consists of letters, digits, '_', '.' and '-'");
  requireFreeName(site, target.name);
  const bool isFirst = site.context.store.list(targetKind).empty();
  std::function<base::Task<>()> work = std::bind_front(createRecoveryKey, std::ref(site));
  co_await site.context.store.withLease("backup-target", "add a backup target", std::move(work));
  target.key = recoveryKeyOf(site);
  std::string error = co_await errorOf(proveTarget(site, target));
  if (error.find("wrong key") != error.npos)
    error =
        "it holds the backups of another cluster; use another path, or \"docker drover backup "
        "restore-cluster\"";
  if (!error.empty()) throw base::ApiError(400, "cannot use " + target.url + ": " + error);
  work = std::bind_front(storeTarget, std::ref(site), target);
  co_await site.context.store.withLease("backup-target", "add a backup target", std::move(work));
  base::JsonWriter response;
  response.object().member("Name", target.name);
  if (isFirst) response.member("RecoveryKey", target.key);
  co_return response.endObject().text();
}

base::Task<std::string> removeTarget(Site& site, std::string name) {
  const Target target = targetNamed(site, name);
  co_await site.context.store.erase(targetKind, target.id, catalog::Wait::allNodes, name);
  co_return std::string();
}

std::string listTargets(const Site& site) {
  std::multimap<std::string, Target> byName;
  for (auto& [id, each] : site.context.store.list(targetKind)) byName.emplace(each.name, each);
  base::JsonWriter json;
  json.list();
  for (const auto& [name, each] : byName) {
    json.object().member("Name", name).member("URL", each.url);
    json.member("ReadOnly", each.isReadOnly).endObject();
  }
  return json.endList().text();
}

base::Task<> listBackups(Site& site, Volume volume, SnapshotList& all) {
  if (volume.policy.backupTarget.empty()) co_return;
  const Target target = targetNamed(site, volume.policy.backupTarget);
  Repository repository =
      co_await Repository::onTarget(site.workers, site.peers.self(), target, backupPathOf(volume));
  const std::string json = co_await repository.list();
  addSnapshots(all, json, &Snapshot::onTargets, target.name);
}

base::Task<std::string> backUp(Site& site, Snapshots& snapshots, std::string id, std::string name,
                               Progress progress) {
  const Locks::Guard lock = co_await site.locks.acquire(backupLock, id);
  const Target target = targetNamed(site, site.volumes.get(id).policy.backupTarget);
  if (target.isReadOnly)
    throw base::ApiError(409, "backup target " + target.name + " is read-only");
  // A node that is cut off may no longer be the home.
  if (!site.context.leadership.hasQuorum())
    throw base::ApiError(503, "backups wait for a quorum; see \"docker node ls\"");
  const std::vector<std::string> ids{id};
  const std::string snapshotId = co_await snapshots.take(ids, std::move(name), progress);

  const Volume volume = site.volumes.get(id);
  std::vector<std::string> warnings;
  const SnapshotList all = co_await listSnapshots(site, volume, warnings);
  const auto snapshot = std::ranges::find(all, snapshotId, &Snapshot::id);
  if (snapshot == all.end())
    throw std::runtime_error(warnings.empty() ? "the snapshot has disappeared" : warnings.front());
  if (progress) progress("Copying the snapshot to " + target.name);
  const JobNeeds needs{.store = id};
  Repository repository = co_await Repository::onTarget(
      site.workers, snapshot->onNodes.begin()->first, target, backupPathOf(volume), needs);
  co_await openBackups(site, repository, volume, target);
  co_await repository.unlock();
  co_await repository.copyFromLocal(snapshot->onNodes.begin()->second);
  site.reports.edit(id, [](VolumeStatus& status) { status.lastBackup = base::unixTime(); });
  site.reports.emit(volume, "backup", {{"snapshot", snapshotId}, {"target", target.name}});
  co_await expireBackups(repository, volume);
  co_return snapshotId;
}

}  // namespace storage
