#include "storage/holder_duties.h"

#include "base/fault.h"
#include "base/url.h"
#include "base/wall_clock.h"

namespace storage {
namespace {

constexpr std::chrono::minutes checkWorkerEvery(5);
constexpr milliseconds awaitUsersFor(500);

}  // namespace

HolderDuties::HolderDuties(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(
          site.context,
          {.name = "storage-copies",
           .delay = milliseconds(20),
           .resync = std::chrono::minutes(1),
           .wakesOnNodes = false},
          [this] { reconcile(); }, [this] { leaveCluster(); }),
      leaving_(base::tellFaults(site.context.log, "storage workers")) {
  site.volumes.onChange([this] { controller_.wake(); });
}

// The hidden volumes stay, with their snapshots.
void HolderDuties::leaveCluster() {
  chores_.clear();
  trimmed_.clear();
  for (const auto& [id, time] : std::exchange(workerCheckedAt_, {}))
    leaving_.spawn(discardResult(errorOf(site_.workers.remove(workerName(id)))));
}

void HolderDuties::reconcile() {
  const std::string self = site_.peers.self();
  const int64_t now = base::unixTime();
  std::erase_if(workerCheckedAt_,
                [this](const auto& each) { return !site_.volumes.find(each.first); });
  for (const auto& [id, volume] : site_.volumes.all()) {
    const auto holder = volume.holders.find(self);
    const Role role = holder == volume.holders.end() ? Role::replica : holder->second.role;
    if (role != Role::archive || now < holder->second.keepsCopyUntil) trimmed_.erase(id);
    if (holder == volume.holders.end() && !site_.isHome(volume)) continue;
    if (site_.volumes.handoverOf(volume)) continue;
    const std::string key = "copy of " + volume.name + " (" + id + ")";
    const bool isExpired =
        volume.removed && std::chrono::seconds(now - volume.removed) >= site_.settings.keepRemoved;
    if (role == Role::diverged) {
      chores_.run(key, saveDiverged(volume), nullptr, std::chrono::seconds(4));
    } else if (role == Role::former) {
      chores_.run(key, retire(volume));
    } else if (role == Role::released) {
      chores_.run(key, deleteStore(id));
    } else if (isExpired) {
      chores_.run(key, release(id));
    } else if (role == Role::archive && !needsEarlierCopies(site_, volume) &&
               now >= holder->second.keepsCopyUntil && !trimmed_.contains(id)) {
      chores_.run(key, trimArchive(volume));
    } else if (!workerCheckedAt_.contains(id) ||
               site_.context.loop.now() >= workerCheckedAt_[id] + checkWorkerEvery) {
      workerCheckedAt_[id] = site_.context.loop.now();
      // The home checks its own. The others must run so that a prune leaves their data alone.
      if (!site_.isHome(volume)) chores_.run(key, discardResult(site_.workers.ensure(self, id)));
    }
  }
}

// The others are removed when this node hears of their successors.
base::Task<std::vector<User>> HolderDuties::dismissUsers(Volume volume) {
  const std::vector<std::string> names{volume.name};
  const std::vector<User> users = co_await usersHere(site_, names);
  for (const User& each : users) {
    if (each.isActive()) co_await site_.context.nodeClient.stop(each.node, each.id);
    if (each.isTask()) co_await site_.context.nodeClient.remove(each.node, each.id);
  }
  if (!users.empty()) co_await base::sleepFor(site_.context.loop, awaitUsersFor);
  co_return users;
}

base::Task<> HolderDuties::saveDiverged(Volume volume) {
  const std::vector<User> users = co_await dismissUsers(volume);
  const std::string self = site_.peers.self();
  // The containers on a disk that has returned have no successors that would remove them.
  if (volume.missingCopies.contains(self) ? std::ranges::any_of(users, &User::isActive)
                                          : !users.empty())
    co_return;
  const Snapshot snapshot{newSnapshotId(), base::unixTime<milliseconds>(), "", true};
  Repository repository = co_await Repository::onNode(site_.workers, self, volume.id);
  const Report root = co_await runProgram(
      repository.worker(), words("describe", std::string("path=") + livePath), "described");
  const bool hasFiles = root["empty"] == 0;
  if (hasFiles) {
    const bool hasRepository = co_await repository.exists();
    if (!hasRepository) co_await repository.init();
    std::unique_ptr<Exec> backup =
        co_await repository.startBackup("/data", volume, snapshot, nullptr);
    co_await repository.finishBackup(std::move(backup));
    co_await repository.requireIntact("100%");
  }
  Directory::Change saved = [&](Volume& each) {
    if (hasFiles) each.missingCopies.erase(self);
    if (!hasFiles) each.missingCopies.try_emplace(self, base::unixTime());
    return markDivergedSaved(each, self);
  };
  co_await site_.volumes.update(volume.id, std::move(saved));
  if (!hasFiles) co_return;
  site_.context.log.warn("saved this node's copy of a volume that has failed over",
                         {{"volume", volume.name}, {"snapshot", snapshot.id}});
  std::string text = "node " + site_.peers.nameOf(self) + " has returned, and its copy of volume " +
                     volume.name + " was saved as snapshot " + snapshot.id +
                     "; it can have writes that the failover lost";
  for (const User& each : users)
    text += "; container " + each.id.substr(0, 12) + " used that copy, so remove it";
  site_.reports.notify("volume-diverged", text);
}

// The files become this node's replica, and the engine's volume goes.
base::Task<> HolderDuties::retire(Volume volume) {
  const std::vector<User> users = co_await dismissUsers(volume);
  if (!users.empty()) co_return;
  const std::string self = site_.peers.self();
  const std::optional<std::string> exists = co_await site_.workers.inspectVolume(volume.name);
  // The write proves that no failover has made this copy a diverged one.
  Directory::Change confirm = [&](Volume& each) {
    return each.holders.contains(self) && each.holders[self] == volume.holders[self];
  };
  const bool isFormer = co_await site_.volumes.update(volume.id, std::move(confirm));
  if (!isFormer) co_return;
  if (exists) {
    const base::KeyedLock::Guard unmounted = co_await site_.workers.unmountVolume(volume.id);
    const JobNeeds needs{.store = volume.id, .hasEngineVolumes = true};
    const Workers::JobWorker worker = co_await site_.workers.startJob(self, needs);
    const std::string store = co_await site_.workers.pathOfVolume(workerName(volume.id));
    const std::string live = co_await site_.workers.pathOfVolume(volume.name);
    // A sequence number is at least the time of its sync, in milliseconds.
    const uint64_t sequence = volume.holders.at(self).sequence;
    const uint64_t age = std::max<uint64_t>(base::unixTime<milliseconds>(), sequence) - sequence;
    co_await runProgram(
        *worker, words("adopt", "store=" + store, "volume=" + live,
                       "epoch=" + std::to_string(volume.epoch - 1),
                       "sequence=" + std::to_string(sequence), "age=" + std::to_string(age)));
    const catalog::NodeReply removed = co_await site_.context.nodeClient.call(
        worker->node,
        catalog::changeCall("DELETE", "/volumes/" + base::encodeQueryValue(volume.name)));
    requireDone(removed, "remove the earlier copy of volume " + volume.name);
  }
  Directory::Change retired = [&](Volume& each) {
    return markRetired(each, self, base::unixTime());
  };
  co_await site_.volumes.update(volume.id, std::move(retired));
  workerCheckedAt_[volume.id] = {};
}

// The write proves that the node has not become a replica or the home meanwhile.
base::Task<> HolderDuties::trimArchive(Volume volume) {
  const std::string self = site_.peers.self();
  Directory::Change confirm = [&](Volume& each) {
    return each.holders.contains(self) && each.holders[self] == volume.holders[self];
  };
  const bool isArchive = co_await site_.volumes.update(volume.id, std::move(confirm));
  if (!isArchive) co_return;
  // The user who has removed a lost volume may have meant only what had replaced it.
  const Snapshot last{newSnapshotId()};
  if (volume.removed && volume.loss) co_await saveReplica(site_, volume, self, last);
  Repository repository = co_await Repository::onNode(site_.workers, self, volume.id);
  co_await runProgram(repository.worker(), words("discard", std::string("store=") + storePath));
  trimmed_.insert(volume.id);
  const bool hasSnapshots = co_await repository.exists();
  if (!hasSnapshots && (volume.removed || volume.home != self)) co_await release(volume.id);
}

base::Task<> HolderDuties::release(std::string id) {
  Directory::Change change = [self = site_.peers.self()](Volume& each) {
    if (!each.hasRole(self, Role::archive) || (!each.removed && each.home == self)) return false;
    each.holders[self] = {Role::released};
    return true;
  };
  co_await site_.volumes.update(std::move(id), std::move(change));
}

base::Task<> HolderDuties::deleteStore(std::string id) {
  co_await site_.workers.removeStore(id);
  workerCheckedAt_.erase(id);
  Directory::Change change = [self = site_.peers.self()](Volume& each) {
    return each.hasRole(self, Role::released) && each.holders.erase(self) > 0;
  };
  co_await site_.volumes.update(std::move(id), std::move(change));
}

}  // namespace storage
