#include "storage/restored_volumes.h"
#include "base/rfc3339.h"
#include "docker/mount_source.h"
#include "storage/jobs/groups.h"

namespace storage {
namespace {

// The volume may have been used since an earlier run, so this one does not overwrite it.
void requireSameBackup(const Volume& existing, const Snapshot& chosen) {
  if (existing.restoredFrom.empty() || existing.restoredFrom == chosen.id) return;
  throw std::runtime_error(
      "an earlier run has given it backup " + existing.restoredFrom + ", not " + chosen.id +
      "; replace its data with \"docker drover volume restore " + existing.name + "@" + chosen.id +
      "\", or choose the earlier run's time with --at");
}

}  // namespace

std::vector<std::string> volumesInRestoreOrder(const std::map<std::string, std::string>& objects) {
  std::multimap<std::string, std::string> byPath;
  for (const auto& [key, value] : objects) {
    if (!key.starts_with(storedVolumeKind.prefix)) continue;
    const std::optional<Volume> old = decodeVolume(idIn(key), value);
    byPath.emplace(old ? old->directory.realPath : "", key);
  }
  std::vector<std::string> keys;
  for (const auto& each : byPath) keys.push_back(each.second);
  return keys;
}

base::Task<> RestoredVolumes::listBackups(std::map<std::string, std::string> objects) {
  run_.job.progress = "Listing the backups of the volumes";
  const Repository cluster = co_await openSavedCluster(site_, run_.target);
  for (const auto& each : objects) {
    const std::optional<Volume> old = each.first.starts_with(storedVolumeKind.prefix)
                                          ? decodeVolume(idIn(each.first), each.second)
                                          : std::nullopt;
    if (old) oldHomes_[old->backupId] = old->home;
    if (!old || old->removed || old->policy.backupTarget != run_.target.name) continue;
    Backed& backed = backups_[old->backupId] = {*old};
    try {
      Repository repository = cluster.sibling(backupPathOf(*old));
      const std::string json = co_await repository.list();
      addSnapshots(backed.all, json, &Snapshot::onTargets, run_.target.name);
      std::erase_if(backed.all, [](const Snapshot& backup) { return !backup.isReadable(); });
    } catch (const std::exception& error) {
      backed.error = error.what();
    }
  }
}

// Returns the volumes of these backups' groups that an earlier run has restored from another
// target.
std::vector<const Volume*> RestoredVolumes::restoredElsewhere(const SnapshotList& backups) const {
  std::set<std::string> members;
  for (const Snapshot& each : backups) members.insert(each.with.begin(), each.with.end());
  std::vector<const Volume*> all;
  for (const std::string& each : members) {
    const Volume* volume = backups_.contains(each) ? nullptr : withBackupId(site_, each);
    if (volume && !volume->removed && !volume->restoredFrom.empty()) all.push_back(volume);
  }
  return all;
}

void RestoredVolumes::warnOfOtherTimes(const std::string& name, const Snapshot& chosen) {
  if (!chosen.lackedBy.empty())
    run_.job.warnings.push_back("volumes " + name + " and " + chosen.lackedBy +
                                " of one group have no backup in common, so their data is from "
                                "different times; check the application before you use it");
  for (const Volume* member : restoredElsewhere({chosen})) {
    if (member->restoredFrom == chosen.id) continue;
    run_.job.warnings.push_back("volumes " + name + " and " + member->name +
                                " of one group are from different times; to match them, run "
                                "\"docker drover volume restore --only " +
                                member->name + "@" + chosen.id + "\"");
  }
}

// Returns the newest backup that the other volumes of its group have too. If there is none, the
// result is the volume's own newest one, with `lackedBy` set.
Snapshot RestoredVolumes::chooseBackup(const Volume& old, int64_t notAfterMs) const {
  const Backed& own = backups_.at(old.backupId);
  if (!own.error.empty()) throw std::runtime_error(own.error);
  SnapshotList all = own.all;
  std::string unlisted;  // a member whose backups are not known
  for (Snapshot& each : all) {
    for (const std::string& member : each.with) {
      const auto other = backups_.find(member);
      if (other == backups_.end() ||
          std::ranges::contains(other->second.all, each.id, &Snapshot::id))
        continue;
      each.lackedBy = other->second.volume.name;
      if (!other->second.error.empty()) unlisted = each.lackedBy;
    }
  }
  // A backup that was taken with --only does not match those of the other volumes.
  SnapshotList whole = all;
  if (!old.policy.isAlone && (!old.companions.empty() || !old.policy.group.empty()))
    std::erase_if(whole, [](const Snapshot& each) { return each.isManual && each.with.empty(); });
  const Snapshot* newest = findSnapshot(whole, "latest", notAfterMs);
  if (newest && !newest->with.empty()) return *newest;
  if (const Snapshot* found = findSnapshot(all, "latest", notAfterMs)) return *found;
  // The former group of a volume does not keep its half of their common backups.
  const Snapshot* ownNewest = findSnapshot(own.all, "latest", notAfterMs);
  if (ownNewest && old.companions.empty() && old.policy.group.empty()) return *ownNewest;
  if (!unlisted.empty())
    throw std::runtime_error("the backups of volume " + unlisted +
                             " of its group cannot be listed");
  if (ownNewest) return *std::ranges::find(all, ownNewest->id, &Snapshot::id);
  throw std::runtime_error(std::string("the target has no intact backup of it") +
                           (all.empty() ? "" : " from that time or earlier"));
}

// Prefers the backup that the rest of its group has received from another target.
Snapshot RestoredVolumes::matchingBackup(const Volume& old) const {
  const SnapshotList& all = backups_.at(old.backupId).all;
  for (const Volume* member : restoredElsewhere(all)) {
    const auto same = std::ranges::find(all, member->restoredFrom, &Snapshot::id);
    if (same != all.end() && same->timeMs <= run_.notAfterMs)
      return chooseBackup(old, same->timeMs);
  }
  return chooseBackup(old, run_.notAfterMs);
}

// Volumes that shared a node share one again, so that their containers can be created.
std::string RestoredVolumes::nodeFor(const std::string& oldHome) {
  if (homes_.contains(oldHome)) return homes_[oldHome];
  const std::vector<scheduler::Candidate> nodes = site_.scheduler.place({}, "").candidates;
  if (nodes.empty()) throw std::runtime_error("no node is active");
  const auto same =
      std::ranges::find(nodes, base::text(base::child(run_.state, "nodes"), oldHome.c_str()),
                        &scheduler::Candidate::name);
  const std::string& node = same != nodes.end() ? same->id : nodes[homes_.size() % nodes.size()].id;
  return homes_[oldHome] = node;
}

// Whether a directory of another old node overlaps its path on this node.
bool RestoredVolumes::isTakenOn(const std::string& node, const Volume& old) const {
  const auto overlaps = [&old](const Volume& other) {
    return docker::isWithin(old.directory.path, other.directory.path) ||
           docker::isWithin(other.directory.path, old.directory.path);
  };
  const std::string prefix = site_.peers.nameOf(node) + ":";
  return std::ranges::any_of(directories_,
                             [&](const auto& each) {
                               return each.second.starts_with(prefix) &&
                                      each.first.home != old.home && overlaps(each.first);
                             }) ||
         std::ranges::any_of(site_.volumes.directoriesOn(node), [&](const Volume* each) {
           const auto home = oldHomes_.find(each->backupId);
           return home != oldHomes_.end() && home->second != old.home && overlaps(*each);
         });
}

// Chooses its node, and returns its name there.
std::string RestoredVolumes::nameOfDirectory(const Volume& old) {
  if (const Volume* earlier = withBackupId(site_, old.backupId); earlier && !earlier->removed) {
    homes_.emplace(old.home, earlier->home);
    return directories_.emplace_back(old, earlier->name).second;
  }
  std::vector<std::string> nodes{nodeFor(old.home)};
  for (const scheduler::Candidate& each : site_.scheduler.place({}, "").candidates)
    nodes.push_back(each.id);
  for (const std::string& node : nodes) {
    if (isTakenOn(node, old)) continue;
    homes_[old.home] = node;
    return directories_.emplace_back(old, site_.peers.nameOf(node) + ":" + old.directory.path)
        .second;
  }
  directories_.emplace_back(old, "");
  hasLostVolume_ = hasLostVolume_ || !old.policy.backupTarget.empty();
  throw std::runtime_error(
      "on every node, its path overlaps a directory of another old node; add a node, and run the "
      "command again");
}

// After a take-over, the volume is in production, and its old backups may have expired.
void RestoredVolumes::keepLiveVolume(const Volume& existing) {
  restoredEarlier_.insert(existing.name);
  if (!existing.restoredFrom.empty()) snapshots_[existing.name] = existing.restoredFrom;
  run_.job.warnings.push_back("volume " + existing.name +
                              " exists since an earlier run, and keeps its current data");
}

// `old` is where a directory was in the old cluster.
base::Task<std::string> RestoredVolumes::create(const Volume& volume, const std::string& node,
                                                const HostDirectory& old) {
  for (const auto& [home, outer] : written_) {
    if (home == node && !old.path.empty() &&
        (docker::isWithin(old.path, outer.path) || docker::isWithin(old.realPath, outer.realPath)))
      return site_.peers.call(node, "restore-nested",
                              nestedDirectoryRequest(volume, outer.realPath), longestJob);
  }
  return site_.peers.call(node, "restore-new", newVolumeRequest(volume), longestJob);
}

base::Task<> RestoredVolumes::restoreVolume(std::string id, std::string value) {
  std::optional<Volume> old = decodeVolume(id, value);
  if (old && old->removed && old->policy.backupTarget == run_.target.name &&
      !old->initializedTargets.empty())
    removed_[old->backupId] = old->name;
  if (!old || old->removed) co_return;
  run_.subject = "volume " + old->name;
  if (old->isDirectory()) old->name = nameOfDirectory(*old);
  const Volume* existing = site_.volumes.named(old->name);
  const bool isBack = existing && existing->backupId == old->backupId;
  const std::string& target = old->policy.backupTarget;
  const bool isListed = backups_.contains(old->backupId) && !backups_[old->backupId].all.empty();
  if (!old->policy.isShared && target.empty() && !old->initializedTargets.empty())
    throw std::runtime_error(
        "it no longer had a backup target; its earlier backups remain in volumes/" + old->backupId +
        " on the target that it had, for use with restic");
  if (!old->policy.isShared && (target.empty() || (old->initializedTargets.empty() && !isListed)))
    throw std::runtime_error("it has no backup");
  if (!old->policy.isShared && target != run_.target.name) {
    if (isBack) {
      restoredEarlier_.insert(old->name);
      co_return;
    }
    awaited_[old->name] = target;
    throw std::runtime_error("its backup is on target " + target +
                             "; run this command for that target too");
  }
  if (old->isDump()) co_return co_await restoreDump(*old);
  const bool isWritten = isBack && !old->policy.isShared && !isAwaitingData(*existing);
  if (isWritten && run_.wasTakenOver) co_return keepLiveVolume(*existing);
  const bool hadKeptFiles = isWritten && existing->isExternal && existing->restoredFrom.empty();
  run_.job.progress = "Restoring volume " + old->name;
  const bool hadLost = std::exchange(hasLostVolume_, true);
  failed_.insert(old->name);
  Volume volume = successorOf(*old);
  volume.companions.clear();
  for (const auto& [backupId, other] : backups_) {
    if (old->companions.contains(other.volume.id) || old->companions.contains(backupId))
      volume.companions.insert(backupId);
  }
  // A shared volume's data is not on the nodes, and must not be overwritten.
  if (!old->policy.isShared) {
    const Snapshot chosen = matchingBackup(*old);
    if (isWritten) {
      requireSameBackup(*existing, chosen);
    } else {
      volume.restore = restoreIntoNew(old->backupId, chosen.id, run_.target.name);
      volume.initializedTargets.insert(run_.target.id);
    }
    snapshots_[old->name] = chosen.id;
    warnOfOtherTimes(old->name, chosen);
  }
  const std::string node = existing ? existing->home : nodeFor(old->home);
  const std::string response = co_await create(volume, node, old->directory);
  hasLostVolume_ = hadLost;
  failed_.erase(old->name);
  if (hadKeptFiles || hasKeptFiles(response)) {
    run_.job.warnings.push_back(keptFilesWarning(old->name, snapshots_[old->name]));
  } else {
    volumes_.insert(old->name);
  }
  const Volume* now = site_.volumes.named(old->name);
  if (now && now->isDirectory() && !existing && !hasKeptFiles(response))
    written_.emplace(node, now->directory);
  if (now && now->directory.mountPoint != old->directory.mountPoint)
    run_.job.warnings.push_back(old->name + " is on the file system at " +
                                now->directory.mountPoint + ", and was on the one at " +
                                old->directory.mountPoint);
}

// The new database is empty, and so are its first dumps. The warning therefore names the backup.
base::Task<> RestoredVolumes::restoreDump(Volume old) {
  const Volume* existing = site_.volumes.named(old.name);
  // The newest backup may now be of the new cluster's empty database.
  if (existing && run_.wasTakenOver && run_.notAfterMs == INT64_MAX) co_return;
  const Snapshot chosen = chooseBackup(old, run_.notAfterMs);
  Volume dump = successorOf(old);
  dump.initializedTargets.insert(run_.target.id);
  const std::string node = existing ? existing->home : nodeFor(old.home);
  co_await site_.peers.call(node, "restore-new", newVolumeRequest(dump));
  snapshots_[old.name] = chosen.id;
  run_.job.warnings.push_back(
      "the dump " + old.name + " of " + base::timeText(chosen.timeMs / 1000) +
      " is not loaded automatically, and the database's own files may be older or missing; "
      "\"docker drover volume snapshots --backups " +
      old.name +
      "\" prints the command that loads it, which must begin with \"docker drover volume export " +
      old.name + "@" + chosen.id + "\"");
}

RestoredVolumes::Binds RestoredVolumes::bindsOf(const std::vector<std::string>& sources,
                                                const std::string& oldNode,
                                                const std::string& service) {
  std::set<std::string> homes;
  for (const auto& [old, name] : directories_) {
    if (!service.empty() && old.labelSource == "service " + service) homes.insert(old.home);
  }
  if (!oldNode.empty()) homes.insert(oldNode);
  Binds binds;
  for (const std::string& each : sources) {
    const std::string source = docker::cleanSource(each);
    bool isBack = !mayHoldUserData(source);
    std::string home;
    for (const auto& [old, name] : directories_) {
      if ((!homes.empty() && !homes.contains(old.home)) ||
          overlapOf(old, source) != Overlap::inside)
        continue;
      if (name.empty()) {
        isAnyWaiting_ = true;
        throw std::runtime_error("its directory " + old.name + " was not restored");
      }
      const Volume* now = site_.volumes.named(name);
      if (now && binds.node.empty()) binds.node = now->home;
      isBack = isRestored(name);
      // The saved state does not say which of them a task has used.
      if (!home.empty() && home != old.home) binds.ambiguous = name;
      if (!isBack) binds.missing = name;
      home = old.home;
    }
    binds.isWhole = binds.isWhole && isBack;
  }
  return binds;
}

// The new cluster's backups would displace the only copy of the data that was not restored.
base::Task<> RestoredVolumes::keepLaterBackup(std::string name, std::string restored) {
  const Volume volume = site_.volumes.namedOrRemoved(name);
  const Snapshot newest = chooseBackup(backups_.at(volume.backupId).volume, INT64_MAX);
  // The backup of a group can be restored later only if all of its members keep theirs.
  const bool isGroupRestored = std::ranges::all_of(newest.with, [this](const std::string& each) {
    return std::ranges::none_of(snapshots_, [&](const auto& other) {
      const Volume* member = site_.volumes.named(other.first);
      return member && member->backupId == each && !isRestored(other.first);
    });
  });
  if ((newest.id == restored && isRestored(name) && isGroupRestored) || !newest.name.empty())
    co_return;
  Target writable = run_.target;
  writable.isReadOnly = false;
  Repository repository = co_await Repository::onTarget(site_.workers, site_.peers.self(), writable,
                                                        backupPathOf(volume));
  // Under the name of replaced data, the backup that was chosen would no longer be the latest.
  const std::string& kept = newest.id == restored ? chosenName_ : replacedName_;
  co_await repository.tag(newest.onTargets.begin()->second, "--add=name=" + kept);
  run_.job.warnings.push_back("the newest backup of volume " + name + " is kept as " + kept);
}

bool RestoredVolumes::isRestored(const std::string& volume) const {
  return volumes_.contains(volume) || restoredEarlier_.contains(volume);
}

// Its user must not be created yet, because that would create the volume without its data.
void RestoredVolumes::requireNotAwaited(const std::string& volume) const {
  if (const auto awaited = awaited_.find(volume); awaited != awaited_.end())
    throw std::runtime_error("it waits for volume " + volume + " from target " + awaited->second);
}

// The engine would create the container's volume without its data.
void RestoredVolumes::requireVolume(const std::string& name, bool mayStartEmpty) {
  requireNotAwaited(name);
  const bool exists = site_.volumes.named(name) ||
                      !site_.context.objects.holders(docker::ObjectKind::volume, name).empty();
  if (!failed_.contains(name) &&
      (exists || isRestored(name) || docker::isAnonymousVolume(name) || mayStartEmpty))
    return;
  isAnyWaiting_ = true;
  throw std::runtime_error(
      "its volume " + name + " was not restored" +
      (failed_.contains(name) ? "" : "; create that volume, and run the command again"));
}

// Earlier releases backed the volumes of one container up at different times.
void RestoredVolumes::warnOfDifferentBackups(const std::vector<std::string>& names) {
  std::set<std::string> ids;
  for (const std::string& each : names) {
    if (snapshots_.contains(each)) ids.insert(snapshots_[each]);
  }
  if (ids.size() > 1)
    run_.job.warnings.push_back("the volumes of " + run_.subject +
                                " are from different backups, and may not fit together");
}

void RestoredVolumes::warnOfRemovedVolumes() {
  for (const auto& [backupId, name] : removed_) {
    if (backups_.contains(backupId)) continue;
    std::string& warning = run_.job.warnings.emplace_back("the removed volume ");
    warning.append(name).append(" is not listed in this cluster; its backups remain in volumes/");
    warning.append(backupId).append(" on the target, for use with restic");
  }
}

base::Task<> RestoredVolumes::keepLaterBackups() {
  for (const auto& each : snapshots_) {
    const std::string error = co_await errorOf(keepLaterBackup(each.first, each.second));
    if (!error.empty())
      run_.job.warnings.push_back("the later backups of volume " + each.first +
                                  " will expire like any other: " + error);
  }
}

}  // namespace storage
