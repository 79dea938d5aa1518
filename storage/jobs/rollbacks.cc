#include "storage/jobs/rollbacks.h"

#include "base/wall_clock.h"
#include "storage/jobs/adoption.h"
#include "storage/jobs/bound_directory.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/lost_volumes.h"
#include "storage/jobs/shared_users.h"
#include "storage/jobs/stop_markers.h"
#include "storage/jobs/target_checks.h"

namespace storage {
namespace {

// A service stops only the tasks that are bound to the volume's home.
void refuseUnboundTasks(const Site& site, const Volume& volume) {
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (!node.self && !(node.up && (volume.isExternal || volume.policy.isShared))) continue;
    for (const auto* user : recordedUsersOn(site, node.id, volume.name))
      refuseUnboundTask(site, *user, volume);
  }
}

// A shared volume gets a new home while this node is cut off. That one ends the restore, and may
// have started a container before this node has stopped it. The write proves that the view is
// current.
base::Task<> requireSameHome(Site& site, std::vector<Volume> volumes,
                             std::vector<Follower> stopped) {
  const Directory::Change confirm = [&site](Volume& each) { return site.isHome(each); };
  for (const Volume& each : volumes) {
    if (!each.policy.isShared) continue;
    const bool isHome = co_await site.volumes.update(each.id, confirm);
    if (isHome) continue;
    StopMarker marker = newRemoteStopMarker();
    marker.stopping = std::move(stopped);
    co_await createStopMarker(site, std::move(marker));
    throw base::ApiError(
        409, "volume " + each.name + " has a new home, because this one was unreachable");
  }
}

bool isHalfWritten(const Volume& volume) {
  return volume.restore && volume.restore->phase == Restore::Phase::writing;
}

// A restore that has begun to write cannot be aborted, so one that takes its place cannot either.
bool replacesUnfinished(const std::vector<Volume>& volumes) {
  if (std::ranges::none_of(volumes, isHalfWritten)) return false;
  // A volume whose restore does not list the others would not wait for them.
  const auto listsAll = [&volumes](const Volume& volume) {
    const std::vector<std::string> listed = volume.restore.value_or(Restore()).volumes;
    return isHalfWritten(volume) &&
           (listed.empty() || std::ranges::all_of(volumes, [&](const Volume& each) {
              return std::ranges::contains(listed, each.id);
            }));
  };
  if (std::ranges::all_of(volumes, listsAll)) return true;
  auto obstacle = std::ranges::find_if(
      volumes, [&](const Volume& each) { return isHalfWritten(each) && !listsAll(each); });
  if (obstacle == volumes.end()) obstacle = std::ranges::find_if(volumes, isHalfWritten);
  throw base::ApiError(409,
                       "an earlier restore of volume " + obstacle->name +
                           " has not finished; wait for it, or restore that volume with --only");
}

// Returns a clause that says what becomes of the volumes now that the restore `id` has failed.
std::string afterFailure(const Site& site, const std::vector<Volume>& volumes,
                         const std::string& id) {
  bool hasThis = false, hasEarlier = false;
  for (const Volume& each : volumes) {
    const Volume* now = site.volumes.find(each.id);
    if (now && isHalfWritten(*now)) (now->restore->id == id ? hasThis : hasEarlier) = true;
  }
  if (hasThis && hasEarlier)
    return "; only some of the volumes have replaced the earlier restore, so run this one again";
  if (hasEarlier) return "; the earlier restore is still in effect";
  return hasThis ? "; the containers stay stopped, and the restore is repeated" : "";
}

// One home can finish the earlier restore while the others already wait with their locks.
void requireUnfinished(const Site& site, const std::vector<std::string>& ids) {
  for (const std::string& id : ids) {
    const Volume& volume = site.volumes.get(id);
    if (!isHalfWritten(volume))
      throw base::ApiError(409, "the earlier restore of volume " + volume.name +
                                    " has finished meanwhile; run this restore again");
  }
}

}  // namespace

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees its target
Rollbacks::Rollbacks(Site& site, Snapshots& snapshots, Restores& restores)
    : site_(site), snapshots_(snapshots), restores_(restores) {
  site.meetings.handle("roll-back", std::bind_front(&Rollbacks::runForPeer, this));
  site.meetings.handle("rehearse-roll-back", std::bind_front(&Rollbacks::rehearsePart, this));
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

// Returns the request for each home.
std::map<std::string, std::string> Rollbacks::requestsFor(const std::vector<RestoreSource>& sources,
                                                          const std::string& id) const {
  std::vector<Volume> volumes;
  std::vector<std::string> members;
  for (const RestoreSource& each : sources) {
    volumes.push_back(site_.volumes.get(each.volume.id));
    members.push_back(each.volume.backupId);
  }
  Snapshot safety{newSnapshotId(), 0, datedName(beforeRestoreName)};
  safety.isOfStack = sources.front().snapshot.isOfStack;
  std::map<std::string, std::string> requests;
  for (const auto& [node, ids] : idsByHome(volumes)) {
    base::JsonWriter json;
    json.object().member("ID", id).members("Volumes", idsOf(volumes)).members("Group", members);
    json.member("Replaces", replacesUnfinished(volumes))
        .member("At", base::unixTime<milliseconds>());
    writeSnapshot(json.key("Safety"), safety);
    json.object("Sources");
    for (const RestoreSource& each : sources) {
      if (std::ranges::contains(ids, each.volume.id))
        writeSnapshot(json.key(each.volume.id), each.snapshot);
    }
    requests[node] = json.endObject().endObject().text();
  }
  return requests;
}

base::Task<> Rollbacks::rehearse(std::vector<RestoreSource> sources) {
  std::map<std::string, std::string> requests = requestsFor(sources, "");
  Meetings::Part own = std::bind_front(&Rollbacks::rehearsePart, this);
  co_await site_.meetings.convene("rehearse-roll-back", std::move(requests), std::move(own));
}

base::Task<> Rollbacks::rehearsePart(Party& party, std::string request) {
  Job job;
  Part part = partOf(job, party, request);
  co_await refuseUnreachableUsers(site_, volumesOf(part), Use::any);
  base::KeyedLock::Guard repositories;
  co_await party.inTurn(site_.locks.acquireInto(repositories, snapshotLock, part.ids));
  const base::KeyedLock::Guard staging = co_await site_.locks.acquire(stagingLock, part.ids);
  const std::string error = co_await errorOf(checkData(part));
  for (const Restores::Staged& each : part.staged) co_await errorOf(restores_.discard(each));
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Rollbacks::rollBack(std::vector<RestoreSource> sources, Job& job) {
  std::vector<Volume> volumes;
  volumes.reserve(sources.size());
  for (const RestoreSource& each : sources) volumes.push_back(each.volume);
  const std::string id = catalog::randomId();
  std::map<std::string, std::string> requests = requestsFor(sources, id);
  Meetings::Part own = std::bind_front(&Rollbacks::runPart, this, std::ref(job));
  const std::string error =
      co_await errorOf(site_.meetings.convene("roll-back", std::move(requests), std::move(own)));
  if (!error.empty()) throw std::runtime_error(error + afterFailure(site_, volumes, id));
  job.result = "Restored snapshot " + sources.front().snapshot.id +
               (volumes.size() == 1 ? " into volume " : " into volumes ") + namesOf(volumes) + "." +
               job.result;
}

base::Task<> Rollbacks::runForPeer(Party& party, std::string request) {
  Job job;
  co_await runPart(job, party, std::move(request));
  if (!job.warnings.empty())
    throw std::runtime_error("the volumes are restored, but " + job.warnings.front());
}

Rollbacks::Part Rollbacks::partOf(Job& job, Party& party, const std::string& request) const {
  const rapidjson::Document json = base::parseJson(request);
  Part part{job, party, {}, readSnapshot(base::child(json, "Safety"))};
  part.safety.with = base::texts(json, "Group");
  part.safety.timeMs = static_cast<int64_t>(base::number(json, "At"));
  part.restore.id = base::text(json, "ID");
  part.restore.volumes = base::texts(json, "Volumes");
  if (base::isTrue(json, "Replaces")) part.restore.phase = Restore::Phase::writing;
  for (const std::string& id : part.restore.volumes) {
    const rapidjson::Value* snapshot = base::member(base::child(json, "Sources"), id.c_str());
    if (!snapshot) continue;
    part.sources.push_back({site_.volumes.get(id), readSnapshot(*snapshot)});
    part.ids.push_back(id);
  }
  return part;
}

base::Task<> Rollbacks::runPart(Job& job, Party& party, std::string request) {
  Part part = partOf(job, party, request);
  base::KeyedLock::Guard repositories, files;
  co_await party.inTurn(site_.locks.acquireInto(repositories, snapshotLock, part.ids));
  const base::KeyedLock::Guard staging = co_await site_.locks.acquire(stagingLock, part.ids);
  std::string error = co_await errorOf(checkUsers(part));
  if (error.empty()) error = co_await errorOf(checkData(part));
  if (error.empty())
    error = co_await errorOf(party.inTurn(site_.locks.acquireInto(files, captureLock, part.ids)));
  if (error.empty()) error = co_await errorOf(replace(part));
  if (!error.empty() && part.isBegun) {
    const std::string later = co_await errorOf(undo(part));
    if (!later.empty()) error += "; " + later;
  }
  for (const Restores::Staged& each : part.staged) co_await errorOf(restores_.discard(each));
  if (!error.empty()) throw std::runtime_error(error);
}

std::vector<Volume> Rollbacks::volumesOf(const Part& part) const {
  std::vector<Volume> volumes;
  for (const std::string& id : part.ids) {
    const Volume& volume = volumes.emplace_back(site_.volumes.get(id));
    if (!site_.isHome(volume) || site_.volumes.handoverOf(volume))
      throw base::ApiError(409, "volume " + volume.name + " is being moved");
  }
  return volumes;
}

// The containers still run.
base::Task<> Rollbacks::checkUsers(Part& part) {
  co_await refuseUnreachableUsers(site_, volumesOf(part), Use::any);
  for (const Volume& each : volumesOf(part)) refuseUnboundTasks(site_, each);
  const std::vector<User> users = co_await usersOf(site_, volumesOf(part));
  for (const User& each : users) refuseTaskAbove(each, volumesOf(part));
  co_await requireRestartable(site_, users);
}

base::Task<> Rollbacks::checkData(Part& part) {
  for (const std::string& id : part.ids) co_await checkHome(site_, id);
  const std::vector<Volume> volumes = volumesOf(part);
  const bool isAnyLost =
      std::ranges::any_of(volumes, [](const Volume& each) { return each.loss.has_value(); });
  if (isAnyLost) requireReachableReplicas(site_, volumes);
  for (size_t i = 0; i < volumes.size(); i++) {
    // It stays lost until it is written.
    if (volumes[i].loss) co_await provideHome(site_, volumes[i]);
    Restores::Staged staged =
        co_await restores_.stage(volumes[i].id, part.sources[i], part.job.reporter());
    part.staged.push_back(staged);
    co_await restores_.requireRoom(volumes[i], std::move(staged), part.sources[i].snapshot.size);
  }
  if (part.restore.phase == Restore::Phase::writing) co_return;
  for (const Volume& each : volumes) co_await checkSafetySnapshot(each);
}

base::Task<> Rollbacks::checkSafetySnapshot(Volume volume) {
  const Worker worker = co_await site_.workers.ensure(backupNodeOf(site_, volume), volume.id);
  const std::string error = co_await errorOf(discardResult(runProgram(
      worker, words("room", std::string("path=") + storePath, site_.workers.minFree()))));
  if (!error.empty())
    throw std::runtime_error("cannot save the current data of volume " + volume.name +
                             " first: " + error);
}

base::Task<> Rollbacks::stopContainers(Part& part) {
  const std::vector<Volume> volumes = volumesOf(part);
  std::vector<Follower> containers;
  for (size_t i = 0; i < volumes.size(); i++) {
    refuseUnboundTasks(site_, volumes[i]);
    const std::vector<Volume> alone{volumes[i]};
    const std::vector<User> users = co_await usersOf(site_, alone);
    Restore restore = part.restore;
    restore.source = volumes[i].id;
    restore.snapshot = part.sources[i].snapshot.id;
    if (volumes[i].restore) restore.containers = volumes[i].restore->containers;
    restore.acceptsHome = isHalfWritten(volumes[i]) && volumes[i].restore->acceptsHome;
    for (const User& each : users) {
      const Follower follower{each.id, true};
      if (each.isActive() && !each.isTask() && !std::ranges::contains(restore.containers, follower))
        restore.containers.push_back(follower);
    }
    Directory::Change begin = [&](Volume& each) {
      if (each.epoch != volumes[i].epoch || each.removed ||
          isHalfWritten(each) != (restore.phase == Restore::Phase::writing))
        return false;
      each.restore = restore;
      return true;
    };
    part.isBegun = true;
    const bool isBegun =
        co_await site_.volumes.update(volumes[i].id, begin, catalog::Wait::allNodes);
    if (!isBegun) throw base::ApiError(409, "volume " + volumes[i].name + " has changed meanwhile");
    // The gate would refuse starts with the error of an earlier restore.
    site_.reports.setError(volumes[i].id, "restore", "");
    std::ranges::copy(restore.containers, std::back_inserter(containers));
  }
  part.job.progress = "Stopping the containers";
  const std::string error = co_await errorOf(stopUsers(site_, volumes, containers));
  co_await requireSameHome(site_, volumes, std::move(containers));
  if (!error.empty()) throw std::runtime_error(error);
}

// A sync would overwrite the replica of a lost volume, so that is saved as it is.
base::Task<> Rollbacks::saveCurrent(Part& part) {
  std::vector<std::string> lost;
  for (const Volume& each : volumesOf(part)) {
    // Users set a damaged directory aside before they restore into a new one at its path.
    if (each.isExternal) co_await releaseReplacedDirectory(site_, each);
    const std::string reason = co_await checkHome(site_, each.id);
    if (!reason.empty() && !(each.restore && each.restore->acceptsHome)) lost.push_back(each.id);
  }
  if (lost.empty() && part.restore.phase == Restore::Phase::writing) co_return;
  part.job.progress = "Saving the current data as snapshot " + part.safety.name;
  const std::vector<Volume> volumes = volumesOf(part);
  bool isSaved = true;
  if (lost.empty()) {
    co_await snapshots_.takeStopped(volumes, part.safety);
  } else {
    isSaved = co_await saveReplicas(site_, volumes, part.safety);
    const Snapshot found{newSnapshotId(), 0, part.safety.name + "-files"};
    for (const Volume& each : volumes) {
      const bool hasFiles = co_await saveSuccessor(site_, each, found);
      if (hasFiles)
        part.job.result +=
            " The files of volume " + each.name + " on its node are in snapshot " + found.id + ".";
    }
  }
  if (isSaved) part.job.result += " The previous data is in snapshot " + part.safety.name + ".";
  for (const std::string& id : lost) co_await restores_.acceptHome(id);
}

base::Task<> Rollbacks::replace(Part& part) {
  auto commit = [&part] { part.job.isCommitted = [] { return true; }; };
  const bool replaces = part.restore.phase == Restore::Phase::writing;
  if (replaces) {
    requireUnfinished(site_, part.restore.volumes);
    commit();
  }
  const std::string error = co_await errorOf(stopContainers(part));
  // A home that has failed keeps its locks until the others have stored the replacement. Its retry
  // would otherwise finish the earlier restore.
  if (error.empty() || replaces) co_await part.party.meet();
  if (!error.empty()) throw std::runtime_error(error);
  co_await saveCurrent(part);
  co_await part.party.meet();
  commit();
  for (const std::string& id : part.ids) {
    const bool isCommitted = co_await restores_.decide(id, true);
    if (!isCommitted)
      throw base::ApiError(409, "another node of the group has aborted the restore");
  }
  for (size_t i = 0; i < part.ids.size(); i++)
    co_await restores_.write(part.ids[i], part.staged[i], part.job.reporter());
  co_await part.party.meet();
  const std::string afterwards = co_await errorOf(restores_.conclude(part.ids));
  if (!afterwards.empty()) part.job.warnings.push_back(afterwards);
}

// Starts the containers again, unless the restore is committed. The home's controller then finishes
// it.
base::Task<> Rollbacks::undo(Part& part) {
  std::vector<std::string> aborted;
  for (const std::string& id : part.ids) {
    if (site_.volumes.get(id).restore.value_or(Restore()).id != part.restore.id) continue;
    const bool isCommitted = co_await restores_.decide(id, false);
    if (!isCommitted) aborted.push_back(id);
  }
  co_await restores_.conclude(std::move(aborted));
}

}  // namespace storage
