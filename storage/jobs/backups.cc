#include "storage/jobs/backups.h"

namespace storage {
namespace {

constexpr const char* snapshotIsGone = "the snapshot has disappeared";

// Returns whether the repository exists. An empty directory in place of an unmounted one must not
// become a new, empty backup, so it throws unless the repository is yet to be created.
base::Task<bool> hasBackupRepository(Repository repository, Volume volume, Target target) {
  const bool exists = co_await repository.exists();
  if (exists) co_return true;
  bool isMounted = false;
  Repository cluster = repository.sibling(clusterRepository);
  if (!volume.initializedTargets.contains(target.id)) isMounted = co_await cluster.exists();
  if (!isMounted) throwNoRepository(target, repository);
  co_return false;
}

// restic succeeds although a target, such as an append-only one, has refused to delete them.
base::Task<bool> areDeleted(Repository repository, Arguments resticIds) {
  const std::string json = co_await repository.list();
  SnapshotList left;
  addSnapshots(left, json, &Snapshot::onTargets, "");
  co_return std::ranges::none_of(left, [&](const Snapshot& each) {
    auto isListed = [&](const auto& place) {
      return std::ranges::contains(resticIds, place.second);
    };
    return std::ranges::any_of(each.onTargets, isListed) ||
           std::ranges::any_of(each.damagedOn, isListed);
  });
}

}  // namespace

Backups::Backups(Site& site, Snapshots& snapshots) : site_(site), snapshots_(snapshots) {
  site.peers.handle("copy-backup", std::bind_front(&Backups::copyHere, this));
  site.peers.handle("backup-failed", std::bind_front(&Backups::noteFailure, this));
  site.peers.handle("expire-backups", std::bind_front(&Backups::expireHere, this));
}

base::Task<std::string> Backups::backUp(std::vector<Volume> group, std::vector<std::string> due,
                                        Snapshot kind, Progress progress) {
  const std::string first = group.front().id;
  const base::Time since =
      kind.isManual ? base::Time::max()
                    : dueSince_.try_emplace(first, site_.context.loop.now()).first->second;
  auto isDue = [&](const Volume& each) { return std::ranges::contains(due, each.id); };
  std::vector<Volume> copied;
  Failures failures;
  for (const Volume& each : group) {
    if (each.policy.backupTarget.empty()) continue;
    const std::string error = co_await errorOf(probe(each));
    if (error.empty()) copied.push_back(each);
    if (!error.empty()) failures.emplace_back(each, error);
  }
  if (std::ranges::none_of(copied, isDue)) {
    co_await failIfAny(std::move(failures), group.size() > 1);
    throw std::runtime_error("the volume has no label io.drover.backup.target");
  }

  std::string snapshot;
  std::exception_ptr notTaken;
  try {
    snapshot = co_await snapshots_.take(group, std::move(kind), progress, since);
  } catch (const std::exception& error) {
    notTaken = std::current_exception();
    for (const Volume& each : copied) {
      if (isDue(each)) failures.emplace_back(each, error.what());
    }
  }
  if (notTaken) {
    co_await errorOf(failIfAny(std::move(failures), false));
    std::rethrow_exception(notTaken);
  }
  for (const Volume& each : copied) {
    if (progress)
      progress("Copying the snapshot of volume " + each.name + " to " + each.policy.backupTarget);
    const std::string error =
        co_await errorOf(callHome(each, "copy-backup", snapshot, group.size() == 1));
    // A retry copies the same snapshot, but a volume that has succeeded needs a new one next time.
    if (error.empty() || error == snapshotIsGone) dueSince_.erase(first);
    if (!error.empty()) failures.emplace_back(each, error);
  }
  // Old backups go only after the whole group has a new one.
  if (!failures.empty() || group.size() == 1) copied.clear();
  for (const Volume& each : copied) {
    const std::string error = co_await errorOf(callHome(each, "expire-backups", snapshot, false));
    if (!error.empty()) failures.emplace_back(each, error);
  }
  co_await failIfAny(std::move(failures), group.size() > 1);
  co_return snapshot;
}

// Each error appears in the status of its own volume, until that volume has a new backup.
base::Task<> Backups::failIfAny(Failures failures, bool namesVolume) {
  if (failures.empty()) co_return;
  for (const auto& each : failures) {
    base::JsonWriter json;
    json.object().member("ID", each.first.id).member("Error", each.second).endObject();
    co_await errorOf(
        discardResult(site_.peers.call(each.first.home, "backup-failed", json.text())));
  }
  const auto& [volume, error] = failures.front();
  throw std::runtime_error((namesVolume ? "volume " + volume.name + ": " : "") + error);
}

base::Task<std::string> Backups::noteFailure(std::string request) {
  const std::string error(base::text(base::parseJson(request), "Error"));
  site_.reports.setError(requestedId(request), activity::backup, error, "backup-failed");
  co_return "{}";
}

base::Task<> Backups::probe(Volume volume) {
  const Target target = writableTarget(site_, volume);
  Repository repository = co_await Repository::onTarget(site_.workers, backupNodeOf(site_, volume),
                                                        target, backupPathOf(volume));
  co_await hasBackupRepository(std::move(repository), std::move(volume), target);
}

base::Task<> Backups::callHome(Volume volume, std::string operation, std::string snapshot,
                               bool isAlone) {
  base::JsonWriter json;
  json.object().member("ID", volume.id).member("Snapshot", snapshot).member("Alone", isAlone);
  co_await site_.peers.call(volume.home, std::move(operation), json.endObject().text(), longestJob);
}

base::Task<> Backups::open(Repository& repository, Volume volume, Target target) {
  if (volume.initializedTargets.contains(target.id)) co_return;
  const bool exists = co_await hasBackupRepository(repository, volume, target);
  if (!exists) co_await repository.init(true);
  Directory::Change remember = [&](Volume& each) {
    return each.initializedTargets.insert(target.id).second;
  };
  co_await site_.volumes.update(volume.id, std::move(remember));
}

base::Task<std::string> Backups::copyHere(std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  const std::string id = requestedId(request), snapshotId(base::text(json, "Snapshot"));
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire(backupLock, id);
  const Volume volume = site_.volumes.get(id);
  const Target target = writableTarget(site_, volume);
  SnapshotList all;
  std::vector<std::string> warnings;
  co_await listSnapshots(site_, volume, Places::nodes, all, warnings);
  const auto snapshot = std::ranges::find(all, snapshotId, &Snapshot::id);
  if (snapshot == all.end())
    throw std::runtime_error(warnings.empty() ? snapshotIsGone : warnings.front());
  const JobNeeds needs{.store = id};
  Repository repository = co_await Repository::onTarget(
      site_.workers, snapshot->onNodes.begin()->first, target, backupPathOf(volume), needs);
  co_await open(repository, volume, target);
  co_await repository.copyFrom(words(snapshot->onNodes.begin()->second));
  // restic copies only what the target's index lacks, whether or not the files are still there.
  const CheckedBackups checked = co_await checkBackups(site_, volume, target, repository, "");
  const auto copy = std::ranges::find(checked.backups, snapshotId, &Snapshot::id);
  if (copy == checked.backups.end() || copy->onTargets.empty())
    throw std::runtime_error("backup target " + target.name +
                             " does not return what was written to it");
  site_.reports.setError(id, activity::backup, "");
  site_.reports.emit(volume, "backup", {{"snapshot", snapshotId}, {"target", target.name}});
  if (base::isTrue(json, "Alone") && checked.damage.empty() && checked.repairs.empty())
    co_await expire(repository, volume, checked.backups);
  if (!base::isTrue(json, "Alone")) co_await errorOf(site_.context.store.awaitRecordPropagation());
  co_return "{}";
}

base::Task<std::string> Backups::expireHere(std::string request) {
  const base::KeyedLock::Guard lock =
      co_await site_.locks.acquire(backupLock, requestedId(request));
  const Volume volume = site_.volumes.get(requestedId(request));
  if (site_.reports.of(volume).errors.contains(activity::targetCheck)) co_return "{}";
  const Target target = writableTarget(site_, volume);
  const JobNeeds needs{.store = volume.id};
  Repository repository = co_await Repository::onTarget(site_.workers, backupNodeOf(site_, volume),
                                                        target, backupPathOf(volume), needs);
  const std::string json = co_await repository.list();
  SnapshotList all;
  addSnapshots(all, json, &Snapshot::onTargets, target.name);
  co_await expire(std::move(repository), volume, std::move(all));
  co_return "{}";
}

base::Task<> Backups::expire(Repository repository, Volume volume, SnapshotList all) {
  const SnapshotList expired = co_await expiredIn(site_, volume, Places::targets, std::move(all));
  bool isDone = expired.empty();
  if (!isDone) {
    Arguments ids = words("--prune");
    for (const Snapshot& each : expired) ids.push_back(each.onTargets.begin()->second);
    co_await repository.forget(ids);
    isDone = co_await areDeleted(repository, std::move(ids));
  }
  site_.reports.setWarning(volume.id, "expiry of backups",
                           isDone ? ""
                                  : "backup target " + volume.policy.backupTarget +
                                        " refuses deletions, so expired backups remain there");
}

base::Task<bool> Backups::forget(Volume volume, std::string reference) {
  SnapshotList all;
  std::vector<std::string> warnings;
  co_await listSnapshots(site_, volume, Places::targets, all, warnings);
  if (!warnings.empty()) throw base::ApiError(503, warnings.front());
  const Snapshot* backup = findSnapshot(all, reference);
  if (!backup) co_return false;
  refuseSnapshotInUse(site_, volume, backup->id);
  std::multimap<std::string, std::string> places(backup->onTargets.begin(),
                                                 backup->onTargets.end());
  places.insert(backup->damagedOn.begin(), backup->damagedOn.end());
  for (const auto& each : places) {
    const Target target = targetNamed(site_, each.first);
    if (target.isReadOnly)
      throw base::ApiError(409, "backup target " + target.name + " is read-only");
    Repository repository = co_await Repository::onTarget(site_.workers, site_.peers.self(), target,
                                                          backupPathOf(volume));
    co_await repository.forget(words(each.second));
    const bool isDeleted = co_await areDeleted(repository, words(each.second));
    if (!isDeleted)
      throw base::ApiError(409, "backup target " + target.name + " refuses to delete backup " +
                                    backup->id + "; it may be append-only");
    // restic refuses to prune while another backup is damaged.
    auto isDamaged = [&](const Snapshot& other) {
      return &other != backup && !other.damagedOn.empty();
    };
    if (std::ranges::none_of(all, isDamaged)) co_await repository.prune();
  }
  // A removed volume's object exists only so that its backups can be found.
  Directory::Change drop = [](Volume& each) {
    return each.removed && !std::exchange(each.initializedTargets, {}).empty();
  };
  if (all.size() == 1) co_await site_.volumes.update(volume.id, std::move(drop));
  co_return true;
}

}  // namespace storage
