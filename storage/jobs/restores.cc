#include "storage/jobs/restores.h"

#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "storage/jobs/bound_directory.h"

namespace storage {
namespace {

// A service stops only the tasks that are bound to the volume's home.
void refuseUnboundTasks(const Site& site, const Volume& volume) {
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (!node.self && !(node.up && (volume.isExternal || volume.policy.isShared))) continue;
    for (const auto* user : volumes::usersOn(site.context.index, node.id, volume.name)) {
      const std::optional<services::Task> task = services::taskOf(user->first, user->second, {});
      if (!task || !user->second.running) continue;
      const services::Service* service = site.services.directory.service(task->service).object;
      if (service &&
          std::ranges::count(site.services.volumeHomes.localVolumesOf(*service, *task).single,
                             volume.name) == 0)
        throw base::ApiError(409, "service " + service->asked.name + " uses volume " + volume.name +
                                      ", and a restore cannot stop it; stop its stack or scale it "
                                      "to 0 first, or restore with --to");
    }
  }
}

// Users set a damaged directory aside before they restore into a new one at its path.
base::Task<> mountCurrentDirectory(Site& site, Volume volume) {
  if (!volume.isExternal) co_return;
  co_await releaseReplacedDirectory(site, volume);
  co_await homeWorker(site, volume);
}

// Returns "before-restore-20260131-120000".
std::string safetySnapshotName() {
  std::string time = base::rfc3339Now().substr(0, 19);
  std::erase_if(time, [](char each) { return each == '-' || each == ':'; });
  time[8] = '-';
  return "before-restore-" + time;
}

Volume sourceVolumeOf(const Site& site, const Restore& restore) {
  if (restore.target.empty()) return site.volumes.get(restore.source);
  Volume foreign;
  foreign.name = foreign.backupId = restore.source;
  foreign.removed = 1;
  foreign.policy.backupTarget = restore.target;
  return foreign;
}

}  // namespace

base::Task<RestoreSource> findSource(Site& site, Volume volume, std::string reference,
                                     int64_t notAfterMs) {
  std::vector<std::string> warnings;
  SnapshotList all = co_await listSnapshots(site, volume, warnings);
  // The target can have a newer one than the nodes that have responded.
  if (!findSnapshot(all, reference, notAfterMs) || !warnings.empty() || notAfterMs != INT64_MAX) {
    const std::string error = co_await errorOf(listBackups(site, volume, all));
    if (!error.empty()) warnings.push_back(error);
  }
  const Snapshot* found = findSnapshot(all, reference, notAfterMs);
  if (found) co_return RestoreSource{std::move(volume), *found};
  std::string why =
      "volume " + volume.name + " has no " +
      (reference.empty() || reference == "latest" ? "snapshot" : "snapshot " + reference) +
      (notAfterMs == INT64_MAX ? "" : " from that time or earlier");
  for (const std::string& each : warnings) why += "; " + each;
  for (const auto& [id, other] : site.volumes.all()) {
    if (other.removed && other.name == volume.name && id != volume.id)
      why += "; for a removed volume with this name, use its ID " + id;
  }
  throw base::ApiError(warnings.empty() ? 404 : 503, why);
}

base::Task<OpenSource> openSource(Site& site, RestoreSource source, JobNeeds needs) {
  const Snapshot& snapshot = source.snapshot;
  if (snapshot.onNodes.empty()) {
    const Target target = targetNamed(site, snapshot.onTargets.begin()->first);
    Repository repository = co_await Repository::onTarget(site.workers, site.peers.self(), target,
                                                          backupPathOf(source.volume), needs);
    co_return OpenSource{std::move(repository), snapshot.onTargets.begin()->second};
  }
  auto place = snapshot.onNodes.find(site.peers.self());
  if (place == snapshot.onNodes.end()) place = snapshot.onNodes.begin();
  Repository repository = co_await Repository::onNode(site.workers, place->first, source.volume.id);
  co_return OpenSource{std::move(repository), place->second};
}

base::Task<Restores::Staged> Restores::stage(std::string id, RestoreSource source,
                                             Progress progress) {
  const JobNeeds needs{.store = id};
  OpenSource open = co_await openSource(site_, std::move(source), needs);
  Staged staged{std::move(open.repository), std::string(storePath) + "/staging/" + id};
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

// Only the difference is sent and written.
base::Task<> Restores::write(Volume volume, Staged staged, Progress progress) {
  if (progress) progress("Writing the files");
  const JobNeeds needs{.store = volume.id, .volume = volume.name};
  const Workers::JobWorker writer = co_await site_.workers.startJob(site_.peers.self(), needs);
  Transfer transfer({staged.repository.worker(),
                     words("tree=" + staged.directory + "/volume", "work=" + staged.directory)},
                    {*writer, words("store=/tmp/restore", std::string("tree=") + livePath,
                                    site_.workers.minFree())},
                    std::move(progress));
  const std::string error = co_await errorOf(transfer.copy());
  // The job's worker would keep the volume from being removed.
  co_await site_.workers.remove(writer->container);
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Restores::rollBack(std::string id, RestoreSource source, Job& job) {
  refuseUnboundTasks(site_, site_.volumes.get(id));
  const Locks::Guard repositories = co_await site_.locks.acquire(snapshotLock, id);
  const Staged staged = co_await stage(id, source, job.reporter());
  const Locks::Guard files = co_await site_.locks.acquire(captureLock, id);
  const Volume volume = site_.volumes.get(id);
  Restore restore{.source = source.volume.id, .snapshot = source.snapshot.id};
  std::string error = co_await errorOf(prepareRollBack(volume, std::move(restore), job));
  const bool isPrepared = error.empty();
  if (isPrepared) error = co_await errorOf(write(volume, staged, job.reporter()));
  if (error.empty()) error = co_await errorOf(setPhase(id, Restore::Phase::done));
  const std::optional<Restore> recorded = site_.volumes.get(id).restore;
  std::string afterwards;
  if (recorded && recorded->phase != Restore::Phase::writing)
    afterwards = co_await errorOf(conclude(id));
  co_await errorOf(discard(staged));
  if (!error.empty())
    throw std::runtime_error(
        error + (isPrepared ? "; the containers stay stopped, and the restore is repeated" : ""));
  if (!afterwards.empty()) job.warnings.push_back(afterwards);
  site_.reports.emit(volume, "restore", {{"snapshot", source.snapshot.id}});
  job.result =
      "Restored snapshot " + source.snapshot.id + " into volume " + volume.name + "." + job.result;
}

// If an earlier restore has not finished, this one takes its place.
base::Task<> Restores::prepareRollBack(Volume volume, Restore restore, Job& job) {
  if (!site_.isHome(volume) || site_.volumes.handoverOf(volume))
    throw base::ApiError(409, "volume " + volume.name + " is being moved");
  refuseUnboundTasks(site_, volume);
  co_await homeWorker(site_, volume);
  const std::vector<Volume> alone{volume};
  const std::vector<User> users = co_await usersOf(site_, alone);
  for (const User& each : users) {
    if (each.isActive() && !each.isTask()) restore.containers.push_back({each.id, true});
  }
  if (volume.restore && volume.restore->phase == Restore::Phase::writing) {
    restore.phase = Restore::Phase::writing;
    restore.containers = volume.restore->containers;
    job.isCommitted = [] { return true; };
  }
  Directory::Change begin = [&](Volume& each) {
    each.restore = restore;
    return each.epoch == volume.epoch && !each.removed;
  };
  const bool isBegun = co_await site_.volumes.update(volume.id, begin, catalog::Wait::allNodes);
  if (!isBegun) throw base::ApiError(409, "volume " + volume.name + " has changed meanwhile");
  job.progress = "Stopping the containers";
  co_await stopUsers(site_, alone, restore.containers);
  co_await mountCurrentDirectory(site_, volume);
  if (restore.phase == Restore::Phase::writing) co_return;
  const std::string name = safetySnapshotName();
  job.progress = "Saving the current data as snapshot " + name;
  co_await snapshots_.takeStopped(volume, name, nullptr);
  job.result = " The previous data is in snapshot " + name + ".";
  job.isCommitted = [] { return true; };
  co_await setPhase(volume.id, Restore::Phase::writing);
}

base::Task<> Restores::setPhase(std::string id, Restore::Phase phase) {
  Directory::Change change = [&](Volume& each) {
    if (each.restore) each.restore->phase = phase;
    return each.restore && site_.isHome(each);
  };
  const bool isChanged = co_await site_.volumes.update(id, std::move(change));
  if (!isChanged) throw base::ApiError(409, "the volume was removed or moved during its restore");
}

// Starts the containers again. A restore that has not written anything is given up.
base::Task<> Restores::conclude(std::string id) {
  const Restore restore = site_.volumes.get(id).restore.value_or(Restore());
  if (restore.phase != Restore::Phase::done) co_await setPhase(id, Restore::Phase::done);
  const std::string error = co_await errorOf(startFollowers(site_, restore.containers));
  Directory::Change clear = [](Volume& each) {
    return std::exchange(each.restore, {}).has_value();
  };
  co_await site_.volumes.update(id, std::move(clear), catalog::Wait::allNodes);
  site_.reports.setError(id, "restore", "");
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Restores::resume(std::string id, Progress progress) {
  const Locks::Guard lock = co_await site_.locks.acquire(captureLock, id);
  const std::string error = co_await errorOf(resumeLocked(id, std::move(progress)));
  site_.reports.setError(id, "restore", error);
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Restores::resumeLocked(std::string id, Progress progress) {
  const Volume* found = site_.volumes.find(id);
  if (!found || !found->restore || !site_.isHome(*found)) co_return;
  const Volume volume = *found;
  const Restore& restore = *volume.restore;
  if (restore.phase == Restore::Phase::writing) {
    co_await homeWorker(site_, volume);
    const std::vector<Volume> alone{volume};
    // An engine that has restarted may have started them.
    co_await stopUsers(site_, alone, restore.containers);
    co_await mountCurrentDirectory(site_, volume);
    const RestoreSource source =
        co_await findSource(site_, sourceVolumeOf(site_, restore), restore.snapshot);
    if (restore.isNew && source.snapshot.onNodes.empty()) {
      co_await restoreDirectly(volume, source, progress);
    } else {
      const Staged staged = co_await stage(id, source, progress);
      const std::string error = co_await errorOf(write(volume, staged, progress));
      co_await errorOf(discard(staged));
      if (!error.empty()) throw std::runtime_error(error);
    }
    site_.reports.emit(volume, "restore", {{"snapshot", source.snapshot.id}});
  }
  co_await conclude(id);
}

// A new volume needs no second copy on the disk.
base::Task<> Restores::restoreDirectly(Volume volume, RestoreSource source, Progress progress) {
  const JobNeeds needs{.store = volume.id, .volume = volume.name};
  OpenSource open = co_await openSource(site_, std::move(source), needs);
  const Worker& worker = open.repository.worker();
  const std::string path = std::string("path=") + livePath;
  co_await runProgram(worker, words("clear", path));
  co_await open.repository.restore(open.resticId, "/data", std::move(progress));
  co_await runProgram(worker, words("sync", path));
  co_await site_.workers.remove(worker.container);
}

}  // namespace storage
