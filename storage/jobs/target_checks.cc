#include "storage/jobs/target_checks.h"

#include "base/wall_clock.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {
namespace {

// With the default schedule, all data is read once a month.
constexpr uint64_t dataShares = 30;

class Repair {
 public:
  Repair(Site& site, Volume volume, Target target, Repository repository)
      : site_(site),
        volume_(std::move(volume)),
        target_(std::move(target)),
        repository_(std::move(repository)) {}

  base::Task<SnapshotList> list() {
    const std::string json = co_await repository_.list();
    SnapshotList all;
    addSnapshots(all, json, &Snapshot::onTargets, target_.name);
    co_return all;
  }

  base::Task<> run() {
    co_await markDamaged();
    co_await copyAgain();
    co_await unmarkWhole();
  }

  base::Task<> confirm(std::string dataSubset) {
    return repository_.requireIntact(std::move(dataSubset));
  }

 private:
  base::Task<> markDamaged() {
    const SnapshotList all = co_await list();
    for (const Snapshot& each : all) {
      if (each.onTargets.empty()) continue;
      const std::string id = each.onTargets.begin()->second;
      const bool isWhole = co_await repository_.isWhole(id);
      if (!isWhole) co_await repository_.tag(id, std::string("--add=") + damagedTag);
    }
  }

  // The mark makes restic copy the snapshot again, with the data that the target's index lacks.
  base::Task<> copyAgain() {
    SnapshotList all = co_await list();
    std::vector<std::string> unreachable;
    co_await listSnapshots(site_, volume_, Places::nodes, all, unreachable);
    std::map<std::string, Arguments> byNode;
    for (const Snapshot& each : all) {
      if (!each.damagedOn.empty() && each.onTargets.empty() && !each.onNodes.empty())
        byNode[each.onNodes.begin()->first].push_back(each.onNodes.begin()->second);
    }
    for (const auto& each : byNode) {
      const JobNeeds needs{.store = volume_.id};
      Repository copier = co_await Repository::onTarget(site_.workers, each.first, target_,
                                                        backupPathOf(volume_), needs);
      co_await copier.copyFrom(each.second);
    }
    // A job's worker exits after a minute without use.
    const JobNeeds needs{.store = volume_.id};
    if (!byNode.empty())
      repository_ = co_await Repository::onTarget(site_.workers, byNode.begin()->first, target_,
                                                  backupPathOf(volume_), needs);
  }

  // Backups share their data, so one that no node has can be whole again too.
  base::Task<> unmarkWhole() {
    const SnapshotList all = co_await list();
    for (const Snapshot& each : all) {
      if (each.damagedOn.empty()) continue;
      const std::string id = each.damagedOn.begin()->second;
      const bool isWhole = co_await repository_.isWhole(id);
      if (!isWhole) continue;
      if (each.onTargets.empty()) {
        co_await repository_.tag(id, std::string("--remove=") + damagedTag);
      } else {
        co_await repository_.forget(words(id));
      }
    }
  }

  Site& site_;
  const Volume volume_;
  const Target target_;
  Repository repository_;
};

std::string describeDamage(const Volume& volume, const Target& target,
                           const SnapshotList& backups) {
  constexpr size_t maxNamed = 5;
  std::vector<std::string> ids;
  for (const Snapshot& each : backups) {
    if (each.onTargets.empty()) ids.push_back(each.id);
  }
  if (ids.empty()) return {};
  const std::string first = ids.front();
  if (const size_t count = ids.size(); count > maxNamed) {
    ids.resize(maxNamed);
    ids.push_back(std::to_string(count - maxNamed) + " more");
  }
  return "backup target " + target.name +
         " has lost data that no node has, so these backups are damaged: " +
         volumes::inWords(std::move(ids)) +
         "; restore the target's files, or delete each with \"docker drover volume forget "
         "--backups " +
         volume.name + "@" + first + "\"";
}

// No command of restic can delete a snapshot that it cannot read.
std::string withRemedy(const Volume& volume, std::string error) {
  constexpr std::string_view unreadable = "failed to load snapshot ";
  constexpr size_t shortId = 8;
  const size_t at = error.find(unreadable);
  if (at == std::string::npos) return error;
  const std::string id = error.substr(at + unreadable.size(), shortId);
  return error.append("; that backup is lost, and no other expires until you delete the file ")
      .append(backupPathOf(volume) + "/snapshots/" + id + "* on the target");
}

void recordNewest(Site& site, const Volume& volume, const Target& target,
                  const SnapshotList& backups) {
  const Snapshot* newest = findSnapshot(backups, "latest");
  site.reports.edit(volume.id, [&](VolumeStatus& status) {
    if (status.target == target.id) status.lastBackup = newest ? newest->timeMs / 1000 : 0;
  });
}

}  // namespace

Target writableTarget(const Site& site, const Volume& volume) {
  Target target = targetNamed(site, volume.policy.backupTarget);
  if (target.isReadOnly)
    throw base::ApiError(409, "backup target " + target.name + " is read-only");
  // A node that is cut off may no longer be the home.
  if (!site.context.leadership.hasQuorum())
    throw base::ApiError(503, "backups wait for a quorum; see \"docker node ls\"");
  return target;
}

std::string backupNodeOf(const Site& site, const Volume& volume) {
  for (const std::string& node : volume.nodesWith(Role::replica)) {
    if (site.peers.isUp(node)) return node;
  }
  return volume.home;
}

void throwNoRepository(const Target& target, const Repository& repository) {
  throw std::runtime_error(
      "backup target " + target.name + " has no repository on node " +
      repository.worker().node.name +
      "; check that it is mounted. To start again from empty, remove the target and add it again");
}

base::Task<CheckedBackups> checkBackups(Site& site, Volume volume, Target target,
                                        Repository repository, std::string dataSubset) {
  Repair repair(site, volume, target, repository);
  CheckedBackups checked;
  const std::optional<Repository::Damage> damage = co_await repository.check(dataSubset);
  checked.backups = co_await repair.list();
  auto isMarked = [](const Snapshot& each) { return !each.damagedOn.empty(); };
  if (damage || std::ranges::any_of(checked.backups, isMarked)) {
    if (damage) co_await repository.dropUnreadable(*damage, dataSubset);
    co_await repair.run();
    checked.backups = co_await repair.list();
    checked.damage = describeDamage(volume, target, checked.backups);
    if (checked.damage.empty()) {
      std::string error = co_await errorOf(repair.confirm(dataSubset));
      checked.damage = withRemedy(volume, std::move(error));
    }
    if (checked.damage.empty())
      checked.repairs =
          "Repaired damaged backups on target " + target.name + "; check its storage.";
  }
  recordNewest(site, volume, target, checked.backups);
  if (!checked.repairs.empty()) {
    site.context.log.warn("repaired damaged backups",
                          {{"volume", volume.name}, {"target", target.name}});
    site.reports.notify("backup-failed", "volume " + volume.name + ": " + checked.repairs);
  }
  site.reports.setError(volume.id, activity::targetCheck, checked.damage, "backup-failed");
  co_return checked;
}

base::Task<std::string> checkTarget(Site& site, std::string id, bool readsAll) {
  const base::KeyedLock::Guard lock = co_await site.locks.acquire(backupLock, id);
  const Volume volume = site.volumes.get(id);
  const Target target = writableTarget(site, volume);
  const JobNeeds needs{.store = id};
  Repository repository = co_await Repository::onTarget(site.workers, backupNodeOf(site, volume),
                                                        target, backupPathOf(volume), needs);
  const bool exists = co_await repository.exists();
  if (!exists) {
    recordNewest(site, volume, target, {});
    throwNoRepository(target, repository);
  }
  const uint64_t share = site.reports.of(volume).targetChecks % dataShares + 1;
  const std::string subset =
      readsAll ? "100%" : std::to_string(share) + "/" + std::to_string(dataShares);
  const CheckedBackups checked =
      co_await checkBackups(site, volume, target, std::move(repository), subset);
  site.reports.edit(id, [](VolumeStatus& status) {
    status.lastTargetCheck = base::unixTime();
    status.targetChecks++;
  });
  if (!checked.damage.empty()) throw std::runtime_error(checked.damage);
  co_return checked.repairs.empty() ? "The backups on target " + target.name + " are intact."
                                    : checked.repairs;
}

}  // namespace storage
