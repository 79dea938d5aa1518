#include "storage/jobs/snapshot_lists.h"

#include "base/wall_clock.h"
#include "storage/jobs/groups.h"

namespace storage {
namespace {

base::Task<> listOnNode(Site& site, std::string volumeId, std::string node, SnapshotList& all,
                        std::vector<std::string>& warnings) {
  try {
    Repository repository = co_await Repository::onNode(site.workers, node, std::move(volumeId));
    const std::string json = co_await repository.list();
    addSnapshots(all, json, &Snapshot::onNodes, node);
  } catch (const std::exception& error) {
    warnings.push_back("the snapshots on node " + site.peers.nameOf(node) +
                       " are missing from the list: " + error.what());
  }
}

base::Task<> listOnTarget(Site& site, Volume volume, std::string name, SnapshotList& all,
                          std::vector<std::string>& warnings) {
  try {
    const Target target = targetNamed(site, name);
    Repository repository = co_await Repository::onTarget(site.workers, site.peers.self(), target,
                                                          backupPathOf(volume));
    const std::string json = co_await repository.list();
    if (json.empty() && volume.initializedTargets.contains(target.id))
      throw std::runtime_error("backup target " + name +
                               " has no repository for it; check that it is mounted");
    addSnapshots(all, json, &Snapshot::onTargets, name);
  } catch (const std::exception& error) {
    warnings.push_back(std::string("the backups are missing from the list: ") + error.what());
  }
}

// Backups stay on a target that the labels no longer name.
std::set<std::string> targetsOf(const Site& site, const Volume& volume) {
  std::set<std::string> names;
  if (!volume.policy.backupTarget.empty()) names.insert(volume.policy.backupTarget);
  for (const auto& [id, target] : site.context.store.list(targetKind)) {
    if (volume.initializedTargets.contains(id)) names.insert(target.name);
  }
  return names;
}

SnapshotList withoutLargerDumps(Site& site, const Volume& volume, Places places,
                                const SnapshotList& all, SnapshotList expired) {
  const size_t kept =
      std::erase_if(expired, [&](const Snapshot& each) { return outweighsNewest(each, all); });
  const std::string noun = places == Places::nodes ? "snapshots" : "backups";
  site.reports.setWarning(volume.id, "size of the " + noun,
                          kept == 0
                              ? ""
                              : "its newest dump is less than half as large as earlier " + noun +
                                    ", so those do not expire; check the database, and delete "
                                    "them with \"docker drover volume forget\"");
  return expired;
}

bool hasPolicyLabels(const Volume& volume) {
  labels::Labels given = volume.effectiveLabels();
  given.erase(labels::volumesLabel);
  if (volume.hasDefaultReplica) given.erase(labels::replicaCountLabel);
  return !given.empty();
}

// Returns a volume whose unfinished restore reads that snapshot of `source`, or nullptr.
const Volume* restoredFrom(const Site& site, const Volume& source, const std::string& snapshotId) {
  for (const auto& [id, each] : site.volumes.all()) {
    if (!each.removed && each.restore && each.restore->phase != Restore::Phase::done &&
        each.restore->source == source.id && each.restore->snapshot == snapshotId)
      return &each;
  }
  return nullptr;
}

}  // namespace

base::Task<> listSnapshots(Site& site, Volume volume, Places places, SnapshotList& all,
                           std::vector<std::string>& warnings) {
  std::vector<base::Task<>> lists;
  for (const std::string& node : volume.snapshotNodes()) {
    if (places != Places::targets && site.peers.find(node))
      lists.push_back(listOnNode(site, volume.id, node, all, warnings));
  }
  for (const std::string& name : targetsOf(site, volume)) {
    if (places != Places::nodes) lists.push_back(listOnTarget(site, volume, name, all, warnings));
  }
  co_await runAll(std::move(lists));
}

base::Task<std::vector<std::string>> markPartial(Site& site, Volume volume, Places places,
                                                 SnapshotList& all, bool assumesWorst) {
  std::vector<std::string> doubts;
  std::set<std::string> members;
  for (const Snapshot& each : all) members.insert(each.with.begin(), each.with.end());
  for (const std::string& backupId : members) {
    const Volume* found = withBackupId(site, backupId);
    if (!found || (found->removed && !volume.removed)) continue;
    const Volume member = *found;
    const bool hasBackups = !targetsOf(site, member).empty();
    SnapshotList theirs;
    std::vector<std::string> warnings;
    co_await listSnapshots(site, member, places, theirs, warnings);
    std::erase_if(theirs, [](const Snapshot& each) { return !each.isReadable(); });
    for (Snapshot& each : all) {
      const bool isExpected =
          std::ranges::contains(each.with, backupId) && (hasBackups || !each.onNodes.empty());
      const auto same = std::ranges::find(theirs, each.id, &Snapshot::id);
      // A backup must restore without the nodes.
      const bool isLacking =
          same == theirs.end() || (hasBackups && !each.onTargets.empty() &&
                                   same->onTargets.empty() && places != Places::nodes);
      if (isExpected && isLacking && (warnings.empty() || assumesWorst))
        each.lackedBy = member.name;
      if (isExpected && isLacking && !warnings.empty())
        doubts.push_back("volume " + member.name + " may lack snapshot " + each.id + ": " +
                         warnings.front());
    }
  }
  co_return doubts;
}

base::Task<SnapshotList> expiredIn(Site& site, Volume volume, Places places, SnapshotList all) {
  const std::vector<Volume> group = snapshotGroupOf(site, volume);
  std::vector<labels::Retention> retentions;
  for (const Volume& each : group) {
    if (places == Places::nodes) retentions.push_back(each.policy.snapshotsKept);
    if (places == Places::targets && (each.id == volume.id || !each.policy.backupTarget.empty()))
      retentions.push_back(each.policy.backupsKept);
  }
  const int64_t manualSince = base::unixTime<milliseconds>() - site.settings.keepManual.count();
  // Labels that were lost by mistake may have kept more than the default does.
  if (std::ranges::none_of(group, hasPolicyLabels))
    std::erase_if(all, [](const Snapshot& each) { return each.name.empty(); });
  SnapshotList expired = expiredSnapshots(all, retentions, manualSince);
  if (volume.isDump()) {
    expired = withoutLargerDumps(site, volume, places, all, std::move(expired));
  } else if (!expired.empty()) {
    co_await markPartial(site, volume, places, all, true);
    expired = expiredSnapshots(all, retentions, manualSince);
  }
  std::erase_if(expired, [&](const Snapshot& each) { return restoredFrom(site, volume, each.id); });
  co_return expired;
}

void refuseSnapshotInUse(const Site& site, const Volume& volume, const std::string& snapshotId) {
  if (const Volume* reader = restoredFrom(site, volume, snapshotId))
    throw base::ApiError(
        409, "the unfinished restore of volume " + reader->name + " needs snapshot " + snapshotId);
}

base::Task<> forgetSnapshots(Site& site, std::string volumeId, SnapshotList snapshots) {
  std::map<std::string, Arguments> byNode;
  for (const Snapshot& each : snapshots) {
    for (const auto& [node, id] : each.onNodes) byNode[node].push_back(id);
  }
  for (const auto& each : byNode) {
    Repository repository = co_await Repository::onNode(site.workers, each.first, volumeId);
    co_await repository.forget(each.second);
  }
}

}  // namespace storage
