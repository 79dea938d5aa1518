#include "storage/jobs/restore_sources.h"

#include "storage/jobs/groups.h"

namespace storage {
namespace {

bool meansNewest(const std::string& reference) {
  return reference.empty() || reference == "latest";
}

std::string withWarnings(std::string why, const std::vector<std::string>& warnings) {
  for (const std::string& each : warnings) why += "; " + each;
  return why;
}

[[noreturn]] void refuseMissing(const Site& site, const Volume& volume,
                                const std::string& reference, bool hasTime,
                                const std::vector<std::string>& warnings) {
  std::string why =
      withWarnings("volume " + volume.name + " has no " +
                       (meansNewest(reference) ? "snapshot" : "snapshot " + reference) +
                       (hasTime ? " from that time or earlier" : ""),
                   warnings);
  for (const auto& [id, other] : site.volumes.all()) {
    if (other.removed && other.name == volume.name && id != volume.id)
      why += "; for a removed volume with this name, use its ID " + id;
  }
  throw base::ApiError(warnings.empty() ? 404 : 503, why);
}

// Returns the list that `reference` was looked up in.
base::Task<SnapshotList> searchFor(Site& site, Volume volume, std::string reference,
                                   int64_t notAfterMs) {
  SnapshotList all;
  std::vector<std::string> warnings;
  co_await listSnapshots(site, volume, Places::nodes, all, warnings);
  auto isNewest = [&](const Snapshot& snapshot) {
    const VolumeStatus status = site.reports.of(volume);
    return status.newestSnapshotMs != 0 && snapshot.timeMs >= status.newestSnapshotMs;
  };
  // The target can have a newer one than the nodes that have responded, or that still exist.
  const Snapshot* found = findSnapshot(all, reference, notAfterMs);
  if (!found || (meansNewest(reference) && !isNewest(*found)))
    co_await listSnapshots(site, volume, Places::targets, all, warnings);
  found = findSnapshot(all, reference, notAfterMs);
  if (!found) refuseMissing(site, volume, reference, notAfterMs != INT64_MAX, warnings);
  if (!found->isReadable())
    throw base::ApiError(409, withWarnings("backup " + found->id + " of volume " + volume.name +
                                               " is damaged, and no node has that snapshot",
                                           warnings));
  if (meansNewest(reference) && !warnings.empty() && !isNewest(*found))
    throw base::ApiError(
        503, withWarnings("volume " + volume.name + " may have a newer snapshot than " + found->id +
                              "; to use that one, name it as " + volume.name + "@" + found->id,
                          warnings));
  co_return all;
}

}  // namespace

base::Task<RestoreSource> findSource(Site& site, Volume volume, std::string reference,
                                     int64_t notAfterMs) {
  const SnapshotList all = co_await searchFor(site, volume, reference, notAfterMs);
  co_return RestoreSource{std::move(volume), *findSnapshot(all, reference, notAfterMs)};
}

base::Task<RestoreSource> findGroupSource(Site& site, Volume volume, std::string reference,
                                          int64_t notAfterMs, std::vector<std::string>& warnings) {
  SnapshotList all = co_await searchFor(site, volume, reference, notAfterMs);
  Snapshot found = *findSnapshot(all, reference, notAfterMs);
  if (meansNewest(reference) && !found.with.empty()) {
    const Places places = found.onNodes.empty() ? Places::all : Places::nodes;
    co_await markPartial(site, volume, places, all);
    const Snapshot* whole = findSnapshot(all, reference, notAfterMs);
    if (whole && whole->id != found.id) {
      warnings.push_back("snapshot " + found.id + " is newer, but volume " +
                         findSnapshot(all, found.id)->lackedBy + " of its group lacks it");
      found = *whole;
    }
  }
  co_return RestoreSource{std::move(volume), std::move(found)};
}

void requireWholeGroup(const Site& site, const RestoreSource& source,
                       const std::string& reference) {
  const auto& [volume, snapshot] = source;
  if (!meansNewest(reference) || !snapshot.with.empty()) return;
  for (const Volume& each : snapshotGroupOf(site, volume)) {
    if (each.id != volume.id && each.created < snapshot.timeMs / 1000)
      throw base::ApiError(
          409, "snapshot " + snapshot.id + " lacks volume " + each.name +
                   " of the group; name another snapshot, or pass --only to restore volume " +
                   volume.name + " alone");
  }
}

base::Task<std::vector<RestoreSource>> withItsGroup(Site& site, RestoreSource source,
                                                    std::vector<std::string>& warnings) {
  const Snapshot snapshot = source.snapshot;
  std::vector<Volume> members = snapshotGroupOf(site, source.volume);
  std::erase_if(members, [&](const Volume& each) { return each.id == source.volume.id; });
  for (const std::string& backupId : snapshot.with) {
    const Volume* member = withBackupId(site, backupId);
    if (!member || std::ranges::contains(members, member->id, &Volume::id) ||
        (member->removed && !source.volume.removed))
      continue;
    if (source.volume.removed && !member->removed) {
      warnings.push_back("volume " + member->name + " is in snapshot " + snapshot.id +
                         " too, and keeps its current data; to roll it back, run \"docker drover "
                         "volume restore --only " +
                         member->name + "@" + snapshot.id + "\"");
    } else if (member->policy.isAlone || source.volume.policy.isAlone) {
      warnings.push_back("volume " + member->name + " is in snapshot " + snapshot.id +
                         ", but no longer in the group, so it keeps its current data");
    } else if ((member->isDirectory() || source.volume.isDirectory()) && !member->removed) {
      throw base::ApiError(409, "snapshot " + snapshot.id + " also has volume " + member->name +
                                    ", which has left the group; pass --only to restore each "
                                    "volume alone");
    } else {
      members.push_back(*member);
    }
  }
  std::vector<RestoreSource> sources{std::move(source)};
  for (const Volume& each : members) {
    try {
      RestoreSource other = co_await findSource(site, each, snapshot.id);
      sources.push_back(std::move(other));
    } catch (const base::ApiError& error) {
      if (std::ranges::contains(snapshot.with, each.backupId))
        throw base::ApiError(409,
                             "snapshot " + snapshot.id + " is of a group, but " + error.what() +
                                 "; choose another snapshot, or pass --only to restore volume " +
                                 sources.front().volume.name + " alone");
      warnings.push_back("volume " + each.name + " is in the group, but not in snapshot " +
                         snapshot.id + ", so it keeps its current data");
    }
  }
  co_return sources;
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

}  // namespace storage
