#include "storage/jobs/snapshots.h"

#include "base/wall_clock.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/hook_turns.h"
#include "storage/model/loss.h"

namespace storage {
namespace {

bool hasReplica(const Volume& volume) {
  return !volume.nodesWith(Role::replica).empty();
}

void noteCaptureTime(Snapshot& snapshot, const SyncRound& round) {
  if (snapshot.timeMs == 0)
    snapshot.timeMs = round.party->isAlone() ? round.capturedAtMs : round.party->metAtMs();
}

// Creating a repository takes seconds, which the first sync hides. The snapshot reports any error.
base::Task<> prepareFirstRepositories(Site& site, std::vector<Volume> volumes,
                                      std::vector<std::string> ids) {
  for (const Volume& each : volumes) {
    if (!std::ranges::contains(ids, each.id) || site.reports.of(each).lastSnapshot != 0) continue;
    for (const std::string& node : each.nodesWith(Role::replica))
      co_await errorOf(discardResult(prepareRepository(site, each, node)));
  }
}

}  // namespace

Snapshot storedFor(const Site& site, const Volume& volume, Snapshot snapshot) {
  // A restore of one volume must not roll back the whole stack.
  if (snapshot.isOfStack) {
    const std::vector<Volume> group = snapshotGroupOf(site, volume);
    std::erase_if(snapshot.with, [&group](const std::string& each) {
      return !std::ranges::contains(group, each, &Volume::backupId);
    });
  }
  std::erase(snapshot.with, volume.backupId);
  // The check before the capture may have found other mounts.
  const Volume* checked = site.volumes.find(volume.id);
  snapshot.exclusions = exclusionsOf(volume, (checked ? *checked : volume).directory.mounts);
  return snapshot;
}

Snapshots::Snapshots(Site& site, Writers& writers, Dumps& dumps)
    : site_(site), writers_(writers), dumps_(dumps), hooks_(site), unconfirmed_(site) {
  site.meetings.handle("take-snapshot", std::bind_front(&Snapshots::takePart, this, nullptr));
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees its target
  site.context.metrics.counter("drover_volume_sent_bytes_total",
                               "Compressed bytes that this node has sent to replicas.",
                               [this] { return static_cast<double>(sentBytes_); });
}

std::vector<Volume> Snapshots::groupsOf(const std::vector<std::string>& ids) const {
  std::map<std::string, Volume> byId;
  for (const std::string& id : ids) {
    for (Volume& each : groupOf(site_, site_.volumes.get(id))) byId[each.id] = each;
  }
  std::vector<Volume> all;
  all.reserve(byId.size());
  for (auto& [id, volume] : byId) all.push_back(std::move(volume));
  return all;
}

// While one volume is lost, the replicas of the others stay at the same commit as its own.
std::vector<Volume> Snapshots::capturableGroups(const std::vector<std::string>& ids) const {
  std::vector<Volume> group = groupsOf(ids);
  for (const Volume& each : group) {
    if (each.loss) throw base::ApiError(409, lossMessage(each, each.loss->reason));
    if (!site_.isHome(each) || site_.volumes.handoverOf(each) || each.restore)
      throw base::ApiError(409, "volume " + each.name + " is being moved, restored or removed");
  }
  return group;
}

base::Task<> Snapshots::sync(std::vector<Volume> group) {
  const bool wasIdle = co_await awaitCommands(site_, group, nullptr);
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire(captureLock, idsOf(group));
  base::KeyedLock::Guard commands;
  co_await holdCommands(site_, group, wasIdle, commands);
  // A move or a restore may have had the lock.
  if (std::ranges::any_of(group, [this](const Volume& each) {
        const Volume* now = site_.volumes.find(each.id);
        return !now || !site_.isHome(*now) || site_.volumes.isHeld(*now);
      }))
    co_return;
  SyncRound round(site_, nullptr);
  co_await syncLocked(round, capturableGroups(idsOf(group)), false);
}

// A replica that was changed from outside is noticed at the end, and repaired by a second round.
base::Task<> Snapshots::syncLocked(SyncRound& round, std::vector<Volume> group, bool verifies) {
  std::string error = co_await errorOf(syncOnce(round, group, verifies));
  const bool canRepeat = (!round.party || round.party->isAlone()) && round.alsoStopped.empty();
  if (canRepeat && round.foundModifiedReplica) {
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
    if (each.policy.replicas > 0) site_.reports.setError(each.id, activity::sync, own);
  }
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Snapshots::syncOnce(SyncRound& round, std::vector<Volume> group, bool verifies) {
  for (const Volume& each : group) {
    for (const std::string& node : each.nodesWith(Role::replica)) round.add(each, node, verifies);
  }
  if (round.lanes.empty() && !round.party) co_return;
  co_await round.run(writers_);
  for (const SyncRound::Lane& lane : round.lanes) {
    if (!lane.transfer) continue;
    sentBytes_ += lane.transfer->committed["sent"];
    site_.reports.edit(lane.volume.id, [&](VolumeStatus& status) {
      std::erase_if(status.syncedAt, [&](const auto& each) {
        return !lane.volume.hasRole(each.first, Role::replica);
      });
      status.syncedAt[lane.node] = round.capturedAtMs;
      status.sequence = round.sequence;
      status.pauseMs = round.pause.count();
      status.sentBytes = lane.transfer->committed["sent"];
    });
  }
}

base::Task<std::string> Snapshots::take(std::vector<Volume> volumes, Snapshot kind,
                                        Progress progress, base::Time unlessSince) {
  const std::vector<std::string> ids = idsOf(volumes);
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("group", ids);
  std::erase_if(lastTaken_,
                [this](const auto& each) { return !site_.volumes.find(each.first.front()); });
  if (const auto last = lastTaken_.find(ids);
      last != lastTaken_.end() && last->second.at >= unlessSince)
    co_return last->second.id;
  kind.id = newSnapshotId();
  std::vector<std::string> members;
  for (Volume& each : volumes) {
    each = site_.volumes.get(each.id);
    members.push_back(each.backupId);
  }
  std::map<std::string, std::string> requests;
  for (const auto& [node, own] : idsByHome(volumes)) {
    base::JsonWriter json;
    writeSnapshot(json.object().members("Volumes", own).members("Group", members).key("Snapshot"),
                  kind);
    requests[node] = json.endObject().text();
  }
  Meetings::Part own = std::bind_front(&Snapshots::takePart, this, std::move(progress));
  co_await site_.meetings.convene("take-snapshot", std::move(requests), std::move(own));
  if (!kind.isManual) lastTaken_[ids] = {kind.id, site_.context.loop.now()};
  co_return kind.id;
}

// No part runs a hook or stops a container while another one waits here for a dump.
base::Task<> Snapshots::lock(std::vector<std::string> ids, Progress progress, Locks& held) {
  // A restore, which ends the command, must not find the locks taken meanwhile.
  const bool wasIdle = co_await awaitCommands(site_, groupsOf(ids), std::move(progress));
  held.repositories = co_await site_.locks.acquire(snapshotLock, ids);
  co_await holdDumps(site_, groupsOf(ids), held.dumps);
  held.files = co_await site_.locks.acquire(captureLock, idsOf(groupsOf(ids)));
  co_await holdCommands(site_, groupsOf(ids), wasIdle, held.commands);
}

base::Task<> Snapshots::takePart(Progress progress, Party& party, std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  Capture part{base::texts(json, "Volumes"),
               {},
               readSnapshot(base::child(json, "Snapshot")),
               std::move(progress)};
  part.snapshot.with = base::texts(json, "Group");
  if (!site_.volumes.get(part.ids.at(0)).isDump())
    co_await awaitFreeHooks(site_, part.snapshot.id, groupsOf(part.ids), part.progress);
  Locks held;
  co_await party.inTurn(lock(part.ids, part.progress, held));
  part.group = capturableGroups(part.ids);
  if (part.group.front().isDump()) {
    part.snapshot.timeMs = base::unixTime<milliseconds>();
    co_await dumps_.save(part.group.front(), storedFor(site_, part.group.front(), part.snapshot),
                         part.progress);
  } else {
    base::Task<> work = captureWithOtherParts(site_, part.snapshot.id, capture(part, party));
    work = hooks_.around(part.group, std::move(work));
    work = unconfirmed_.captureOrDiscard(part.snapshot.id, part.group, std::move(work));
    co_await inHookTurn(site_, part.snapshot, part.group, part.progress, std::move(work));
  }
  // Syncs go on while restic reads the replicas, which apply them afterwards.
  held.keepOnlyRepositories();
  co_await finish(part);
  // The node that schedules the group's snapshots must know of this one.
  if (!party.isAlone()) co_await errorOf(site_.context.store.awaitRecordPropagation());
}

base::Task<> Snapshots::takeStopped(std::vector<Volume> volumes, Snapshot snapshot) {
  for (Volume& volume : volumes) {
    volume.policy.consistency = labels::Consistency::none;
    // Without a reachable replica, it is kept on the home.
    std::erase_if(volume.holders,
                  [this](const auto& each) { return !site_.peers.isUp(each.first); });
  }
  Capture part{idsOf(volumes), volumes, std::move(snapshot), nullptr};
  Party alone;
  co_await capture(part, alone);
  co_await finish(part);
}

base::Task<> Snapshots::capture(Capture& capture, Party& party) {
  std::vector<Volume> saved = capture.group;
  std::erase_if(saved,
                [&](const Volume& each) { return !std::ranges::contains(capture.ids, each.id); });
  co_await warnOfCoveredDirectories(site_, std::move(saved));
  SyncRound round(site_, capture.progress);
  round.party = &party;
  std::vector<Volume> readLive;
  bool needsSync = false;
  for (const Volume& each : capture.group) {
    if (!std::ranges::contains(capture.ids, each.id)) continue;
    if (hasReplica(each)) {
      needsSync = true;
      continue;
    }
    if (each.policy.consistency == labels::Consistency::pause)
      throw base::ApiError(409,
                           "volume " + each.name + " has no replica yet; try again in a moment");
    co_await homeWorker(site_, each);
    // A repository that cannot be prepared is no reason to stop the application.
    co_await prepareRepository(site_, each, site_.peers.self());
    (each.policy.consistency == labels::Consistency::stop ? round.alsoStopped : readLive)
        .push_back(each);
  }
  round.whileStopped = [&] { return saveDirectly(capture, round, round.alsoStopped); };
  std::vector<Volume> synced = capture.group;
  if (!needsSync) std::erase_if(synced, hasReplica);
  std::vector<base::Task<>> tasks;
  tasks.push_back(prepareFirstRepositories(site_, synced, capture.ids));
  tasks.push_back(syncLocked(round, std::move(synced), false));
  co_await runAll(std::move(tasks));
  noteCaptureTime(capture.snapshot, round);
  co_await startSavings(capture, round);
  co_await saveDirectly(capture, round, std::move(readLive));
}

base::Task<> Snapshots::saveDirectly(Capture& capture, const SyncRound& round,
                                     std::vector<Volume> volumes) {
  if (volumes.empty()) co_return;
  noteCaptureTime(capture.snapshot, round);
  for (const Volume& each : volumes)
    co_await saveSnapshot(site_, each, site_.peers.self(), "/data",
                          storedFor(site_, each, capture.snapshot), capture.progress);
}

base::Task<> Snapshots::startSavings(Capture& capture, SyncRound& round) {
  std::map<std::string, std::string> errors;  // by volume
  for (const SyncRound::Lane& lane : round.lanes) {
    if (!std::ranges::contains(capture.ids, lane.volume.id)) continue;
    try {
      if (!lane.transfer) throw std::runtime_error(round.errors[lane.node]);
      if (lane.transfer->applied["postponed"])
        throw std::runtime_error("an earlier snapshot is still being saved");
      Repository repository = co_await prepareRepository(site_, lane.volume, lane.node);
      const Snapshot stored = storedFor(site_, lane.volume, capture.snapshot);
      std::unique_ptr<Exec> process =
          co_await repository.startBackup(storePath, lane.volume, stored, capture.progress);
      capture.savings.push_back({lane.volume.id, std::move(repository), std::move(process)});
    } catch (const std::exception& error) {
      errors[lane.volume.id] = error.what();
    }
  }
  for (const Saving& each : capture.savings) errors.erase(each.volume);
  if (!errors.empty()) throw std::runtime_error(errors.begin()->second);
}

// A snapshot counts if one replica of each volume has saved it.
base::Task<> Snapshots::finish(Capture& capture) {
  std::map<std::string, std::string> errors;  // by volume
  std::set<std::string> saved;
  for (Saving& each : capture.savings) {
    const std::string error =
        co_await errorOf(each.repository.finishBackup(std::move(each.process)));
    if (error.empty()) saved.insert(each.volume);
    if (!error.empty()) errors[each.volume] = error;
  }
  for (const auto& [id, error] : errors) {
    if (!saved.contains(id)) throw std::runtime_error(error);
  }
  for (const std::string& id : capture.ids) {
    site_.reports.edit(id, [&](VolumeStatus& status) {
      status.lastSnapshot = base::unixTime();
      if (!capture.snapshot.isReplaced()) status.newestSnapshotMs = capture.snapshot.timeMs;
    });
    site_.reports.setError(id, activity::snapshot, errors[id], "snapshot-failed");
    site_.reports.emit(site_.volumes.get(id), "snapshot", {{"snapshot", capture.snapshot.id}});
  }
}

base::Task<std::string> Snapshots::verify(std::string id, std::string dataSubset,
                                          Progress progress) {
  const std::vector<std::string> ids{id};
  Locks held;
  co_await lock(ids, progress, held);
  SyncRound round(site_, progress);
  co_await syncLocked(round, capturableGroups(ids), true);
  held.keepOnlyRepositories();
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
    const bool exists = co_await repository.exists();
    if (exists) co_await repository.requireIntact(dataSubset);
  }
  site_.reports.edit(id, [](VolumeStatus& status) { status.lastVerify = base::unixTime(); });
  co_return result;
}

}  // namespace storage
