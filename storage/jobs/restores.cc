#include "storage/jobs/restores.h"

#include "storage/jobs/adoption.h"
#include "storage/jobs/bound_directory.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/host_paths.h"
#include "storage/jobs/shared_users.h"
#include "storage/jobs/users.h"
#include "storage/model/loss.h"
#include "storage/model/plan.h"

namespace storage {
namespace {

// For the file system's own records, and for files that take more than their size.
constexpr uint64_t restoreMargin = 1024 * 1024;

std::string stagingPathOf(const std::string& id) {
  return std::string(storePath) + "/staging/" + id;
}

base::Task<> clearStaging(Site& site, std::string node, std::string id) {
  const Worker worker = co_await site.workers.ensure(std::move(node), id);
  co_await runProgram(worker, words("clear", "path=" + stagingPathOf(id)));
}

Volume sourceVolumeOf(const Site& site, const Restore& restore) {
  if (restore.target.empty()) return site.volumes.get(restore.source);
  Volume foreign;
  foreign.name = foreign.backupId = restore.source;
  foreign.removed = 1;
  foreign.policy.backupTarget = restore.target;
  return foreign;
}

Transfer::End stagedEnd(const Restores::Staged& staged, const std::string& spared) {
  return {staged.repository.worker(),
          words("tree=" + staged.directory + "/volume", "work=" + staged.directory, spared)};
}

base::Task<> requireBytes(Worker home, uint64_t bytes) {
  co_await runProgram(std::move(home), words("room", std::string("path=") + livePath,
                                             "bytes=" + std::to_string(bytes + restoreMargin)));
}

std::string mixedRestoreMessage(const Volume& volume, const Volume& other) {
  return "an interrupted restore has left this volume at snapshot " +
         volume.restore.value_or(Restore()).snapshot + ", and volume " + other.name +
         " at another snapshot, " + other.restore.value_or(Restore()).snapshot +
         "; the containers stay stopped until you run \"docker drover volume restore " +
         volume.name +
         "@SNAPSHOT\" again; if that is refused, add --only, after which the other volumes no "
         "longer wait for this one";
}

// An engine that restarts can start containers, even ones that were stopped before the restore.
std::vector<Follower> containersToStop(const Site& site, const Volume& volume) {
  std::vector<Follower> containers = volume.restore.value_or(Restore()).containers;
  for (const std::string& id : stoppableUsersHere(site, volume.name)) {
    const Follower follower{id, true};
    if (!std::ranges::contains(containers, follower)) containers.push_back(follower);
  }
  return containers;
}

// For a restore that is not committed. It can be in any phase, because the node that aborts a group
// sets the phase of the first volume to `done`. A record without an ID only starts the containers
// of a volume that was lost.
bool wasAborted(const Restore& restore) {
  return !restore.isWritten && !restore.id.empty();
}

}  // namespace

base::Task<Restores::Staged> Restores::stage(std::string id, RestoreSource source,
                                             Progress progress) {
  const JobNeeds needs{.store = id};
  OpenSource open = co_await openSource(site_, source, needs);
  Staged staged{std::move(open.repository), stagingPathOf(id), source.snapshot.exclusions};
  const Arguments clear = words("clear", "path=" + staged.directory);
  co_await runProgram(staged.repository.worker(), clear);
  const std::string error =
      co_await errorOf(staged.repository.restore(open.resticId, staged.directory, progress));
  if (error.empty()) co_return staged;
  co_await errorOf(discard(staged));
  throw std::runtime_error(error);
}

base::Task<> Restores::discard(Staged staged) {
  co_await runProgram(staged.repository.worker(), words("clear", "path=" + staged.directory));
}

base::Task<> Restores::discardLeftovers(Volume volume) {
  const base::KeyedLock::Guard staging = co_await site_.locks.acquire(stagingLock, volume.id);
  const std::vector<std::string> nodes = volume.snapshotNodes();
  for (const std::string& node : nodes) {
    if (site_.peers.isUp(node)) co_await errorOf(clearStaging(site_, node, volume.id));
  }
}

// A rollback may use the space that storage_min_free reserves, because it is a way out of trouble.
base::Task<> Restores::requireRoom(Volume volume, Staged staged, uint64_t size) {
  const Worker home = co_await site_.workers.ensure(site_.peers.self(), volume.id);
  const std::string shortage = co_await errorOf(requireBytes(home, size));
  if (shortage.empty()) co_return;
  const std::string spared = "exclude=" + exclusionsOf(volume) + staged.exclusions;
  Transfer transfer(stagedEnd(staged, spared),
                    {home, words("store=/tmp/estimate", std::string("tree=") + livePath, spared)},
                    nullptr);
  const uint64_t changed = co_await transfer.estimate();
  co_await requireBytes(home, changed);
}

base::Task<> Restores::edit(std::string id, std::function<void(Volume&, Restore&)> change) {
  const std::string restoreId = site_.volumes.get(id).restore.value_or(Restore()).id;
  Directory::Change ifCurrent = [&](Volume& each) {
    if (!each.restore || each.restore->id != restoreId || !site_.isHome(each)) return false;
    change(each, *each.restore);
    return true;
  };
  const bool isChanged = co_await site_.volumes.update(id, std::move(ifCurrent));
  if (!isChanged) throw base::ApiError(409, "the volume was removed or moved during its restore");
}

// The first volume's restore does not end before the others are written, so if it has ended while
// this one is still stopping, it was aborted. The write proves that the view is current.
base::Task<bool> Restores::decide(std::string id, bool commits) {
  const Volume volume = site_.volumes.get(id);
  if (!volume.restore) co_return false;
  const std::string first = volume.restore->volumes.empty() ? id : volume.restore->volumes.front();
  bool isCommitted = volume.restore->phase == Restore::Phase::writing;
  Directory::Change decision = [&](Volume& each) {
    const bool isSame = each.restore && each.restore->id == volume.restore->id;
    if (isSame && each.restore->phase == Restore::Phase::stopping)
      each.restore->phase = commits ? Restore::Phase::writing : Restore::Phase::done;
    isCommitted = isSame && each.restore->phase == Restore::Phase::writing;
    return true;
  };
  if (!isCommitted && site_.volumes.find(first))
    co_await site_.volumes.update(first, std::move(decision));
  if (!isCommitted) co_return false;
  std::function<void(Volume&, Restore&)> follow = [](Volume&, Restore& restore) {
    restore.phase = Restore::Phase::writing;
  };
  if (first != id && volume.restore->phase != Restore::Phase::writing)
    co_await edit(id, std::move(follow));
  co_return true;
}

base::Task<> Restores::acceptHome(std::string id) {
  return edit(std::move(id), [](Volume&, Restore& restore) { restore.acceptsHome = true; });
}

// Only the difference is sent and written.
base::Task<> Restores::write(std::string id, Staged staged, Progress progress) {
  if (progress) progress("Writing the files");
  const Volume volume = site_.volumes.get(id);
  const JobNeeds needs{.store = id, .volume = liveSourceOf(volume)};
  const Workers::JobWorker writer = co_await site_.workers.startJob(site_.peers.self(), needs);
  std::string spared = co_await sparedByRestore(site_, volume, *writer);
  spared += staged.exclusions;
  Transfer transfer(stagedEnd(staged, spared),
                    {*writer, words("store=/tmp/restore", std::string("tree=") + livePath, spared)},
                    std::move(progress));
  const std::string error = co_await errorOf(transfer.copy());
  // The job's worker would keep the volume from being removed.
  co_await site_.workers.remove(writer->container);
  if (!error.empty()) throw std::runtime_error(error);
  const std::vector<Volume> alone{volume};
  co_await requireUnusedIfShared(site_, alone, Use::any);
  co_await markWritten(id);
}

base::Task<> Restores::markWritten(std::string id) {
  site_.reports.edit(id, [](VolumeStatus& status) { status.hasFiles = false; });
  std::function<void(Volume&, Restore&)> written = [](Volume& volume, Restore& restore) {
    restore.isWritten = true;
    volume.restoredFrom = restore.snapshot;
    if (!restore.acceptsHome) return;
    endLoss(volume);
    volume.epoch++;  // it has no identity yet
  };
  co_await edit(id, std::move(written));
  site_.reports.setError(id, "restore", "");
  site_.workers.clearCheck(id);
  const Volume& volume = site_.volumes.get(id);
  site_.reports.emit(volume, "restore",
                     {{"snapshot", volume.restore.value_or(Restore()).snapshot}});
}

base::Task<bool> Restores::awaitsOthers(Volume volume) {
  const std::vector<const Volume*> awaited = awaitedByRestore(site_, volume);
  if (awaited.empty()) co_return false;
  std::string mixed;
  for (const Volume* other : awaited) {
    if (restorePeerOf(volume, *other) == RestorePeer::otherSnapshot)
      mixed = mixedRestoreMessage(volume, *other);
  }

  // The volume keeps what its containers have written since it was restored, because this node may
  // not know yet that the group has started again.
  const std::vector<Follower> containers = containersToStop(site_, volume);
  bool isAnyRunning = false;
  for (const Follower& each : containers) {
    const catalog::ContainerIndex::Entry* entry = site_.context.index.find(each.id).entry;
    if (!entry || !entry->second.running) continue;
    isAnyRunning = true;
    site_.context.log.warn(
        "a container may have changed a restored volume before its group was restored",
        {{"volume", volume.name}, {"container", each.id}});
  }
  std::string error;
  const std::vector<Volume> alone{volume};
  if (isAnyRunning) error = co_await errorOf(stopUsers(site_, alone, containers));
  if (!mixed.empty()) throw std::runtime_error(error.empty() ? mixed : mixed + "; " + error);
  if (!error.empty()) throw std::runtime_error(error);
  co_return true;
}

// A container starts only when none of its volumes is held. A volume that is still lost keeps them
// for later.
base::Task<> Restores::conclude(std::vector<std::string> ids) {
  std::vector<Follower> containers;
  std::string postponed;
  const std::function<void(Volume&, Restore&)> done = [](Volume& volume, Restore& restore) {
    restore.phase = Restore::Phase::done;
    if (volume.loss)
      std::ranges::move(std::exchange(restore.containers, {}),
                        std::back_inserter(volume.loss->containers));
  };
  for (const std::string& id : ids) {
    co_await edit(id, done);
    Restore restore = site_.volumes.get(id).restore.value_or(Restore());
    if (wasAborted(restore)) {
      const std::string why = co_await finishRemoteStops(site_, restore.containers);
      if (postponed.empty()) postponed = why;
    }
    std::ranges::move(restore.containers, std::back_inserter(containers));
  }
  const std::string error = co_await startFollowersOrPostpone(site_, std::move(containers));
  const Directory::Change clear = [](Volume& each) {
    return std::exchange(each.restore, {}).has_value();
  };
  for (const std::string& id : ids) {
    co_await site_.volumes.update(id, clear, catalog::Wait::allNodes);
    site_.reports.setError(id, "restore", "");
  }
  if (!error.empty()) throw std::runtime_error(error);
  if (!postponed.empty()) throw std::runtime_error(postponed);
}

base::Task<> Restores::resume(std::string id, Progress progress) {
  base::KeyedLock::Guard staging = co_await site_.locks.acquire(stagingLock, id);
  base::KeyedLock::Guard lock = co_await site_.locks.acquire(captureLock, id);
  const std::string error = co_await errorOf(resumeLocked(id, std::move(progress)));
  site_.reports.setError(id, "restore", error);
  if (!error.empty()) throw std::runtime_error(error);
  // A snapshot of the group can hold the other volumes' locks while it waits for this lock.
  lock.release();
  staging.release();
  // The restore remains until its other volumes are written.
  if (const Volume* volume = site_.volumes.find(id); volume && volume->restore)
    co_await base::sleepFor(site_.context.loop, milliseconds(500));
}

base::Task<> Restores::resumeLocked(std::string id, Progress progress) {
  const Volume* found = site_.volumes.find(id);
  if (!found || !found->restore || !site_.isHome(*found)) co_return;
  const Restore restore = *found->restore;
  bool isCommitted = false;
  if (restore.phase != Restore::Phase::done) isCommitted = co_await decide(id, false);
  if (isCommitted && !restore.isWritten)
    co_await writeAgain(site_.volumes.get(id), std::move(progress));
  if (isCommitted) {
    const bool awaits = co_await awaitsOthers(site_.volumes.get(id));
    if (awaits) co_return;
  }
  if (!isCommitted && wasAborted(restore)) co_await finishStops(id, restore.containers);
  // The host may have lost its disk while the containers were stopped.
  if (!isCommitted) co_await errorOf(discardResult(checkHome(site_, id)));
  const std::vector<std::string> ids{id};
  co_await conclude(ids);
}

// The engine may still be stopping a container, and would end it after its start. The write proves
// that this node has the quorum that it needs to start them again.
base::Task<> Restores::finishStops(std::string id, std::vector<Follower> containers) {
  co_await requireEngine(site_);
  std::function<void(Volume&, Restore&)> unchanged = [](Volume&, Restore&) {};
  co_await edit(std::move(id), std::move(unchanged));
  co_await repeatStops(site_, std::move(containers));
}

base::Task<> Restores::writeAgain(Volume volume, Progress progress) {
  const Restore restore = volume.restore.value_or(Restore());
  const std::vector<Volume> alone{volume};
  co_await stopUsers(site_, alone, containersToStop(site_, volume));
  if (volume.isExternal) co_await releaseReplacedDirectory(site_, volume);
  if (restore.acceptsHome) {
    co_await provideHome(site_, volume);
  } else {
    co_await homeWorker(site_, volume);
  }
  const RestoreSource source =
      co_await findSource(site_, sourceVolumeOf(site_, restore), restore.snapshot);
  bool isDirect = restore.isNew && source.snapshot.onNodes.empty();
  // The backup of an outer directory may have brought the files that this one excludes.
  if (isDirect && volume.isDirectory() &&
      !(exclusionsOf(volume) + source.snapshot.exclusions).empty()) {
    const LocatedPath located = co_await locatePath(site_, volume.directory.path);
    isDirect = located.isEmpty;
  }
  if (isDirect) co_return co_await restoreDirectly(volume, source, progress);
  const Staged staged = co_await stage(volume.id, source, progress);
  const std::string error = co_await errorOf(write(volume.id, staged, progress));
  co_await errorOf(discard(staged));
  if (!error.empty()) throw std::runtime_error(error);
}

// A new volume needs no second copy on the disk.
base::Task<> Restores::restoreDirectly(Volume volume, RestoreSource source, Progress progress) {
  const JobNeeds needs{.store = volume.id, .volume = liveSourceOf(volume)};
  OpenSource open = co_await openSource(site_, std::move(source), needs);
  const Worker& worker = open.repository.worker();
  co_await sparedByRestore(site_, volume, worker);
  const std::string path = std::string("path=") + livePath;
  co_await runProgram(worker, words("clear", path));
  co_await open.repository.restore(open.resticId, "/data", std::move(progress));
  co_await runProgram(worker, words("sync", path));
  co_await site_.workers.remove(worker.container);
  co_await markWritten(volume.id);
}

}  // namespace storage
