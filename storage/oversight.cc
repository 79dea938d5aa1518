#include "storage/oversight.h"

#include "base/duration.h"
#include "base/wall_clock.h"
#include "storage/jobs/targets.h"
#include "storage/model/loss.h"
#include "storage/worker/cluster_markers.h"

namespace storage {
namespace {

// The object of a removed volume is how its backups are found.
bool hasNothingLeft(const Volume& volume) {
  return volume.removed && volume.holders.empty() && volume.initializedTargets.empty();
}

}  // namespace

Oversight::Oversight(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(
          site.context,
          {.name = "storage-alerts",
           .runsOn = catalog::RunsOn::leader,
           .delay = milliseconds(200),
           .resync = std::chrono::minutes(5),
           .grace = std::chrono::seconds(5)},
          [this] { reconcile(); },
          [this] {
            if (!site_.context.nodes.clustered()) chores_.clear();
          }) {
  site.volumes.onChange([this] { controller_.wake(); });
}

void Oversight::reconcile() {
  if (site_.context.leadership.hasQuorum() && hasOrphanedMarkers(site_))
    chores_.run("takeover of markers", takeOverOrphanedMarkers(site_));

  std::set<std::string> present;
  auto raise = [&](const char* event, const Volume& volume, const std::string& text) {
    if (text.empty() || raised_.contains(*present.insert(event + volume.id).first)) return;
    site_.context.log.warn("storage needs attention", {{"volume", volume.name}, {"reason", text}});
    site_.reports.notify(event, "volume " + volume.name + ": " + text);
  };
  for (const auto& [id, volume] : site_.volumes.all()) {
    const bool hasLeft = std::ranges::any_of(
        volume.holders, [this](const auto& each) { return !site_.peers.find(each.first); });
    if (site_.context.leadership.hasQuorum() && (hasLeft || hasNothingLeft(volume)))
      chores_.run("clean up " + volume.name, dropHolders(id));
    if (volume.removed) continue;
    controller_.wakeAfter(std::chrono::seconds(15));
    const VolumeStatus status = site_.reports.of(volume);
    if (volume.loss) {
      raise("volume-lost", volume, "it " + lossAndRemedies(volume, volume.loss->reason));
    } else {
      raise("replica-behind", volume, whyBehind(volume, status));
    }
    if (!volume.policyError.empty())
      raise("volume-policy-invalid", volume,
            volume.policyError + (volume.validLabels.empty()
                                      ? "; it has no policy"
                                      : "; its last valid policy stays in force"));
    const labels::Schedule& backups = volume.policy.backups;
    const int64_t now = base::unixTime();
    const int64_t last =
        std::max(status.lastBackup > 0 ? status.lastBackup : status.targetSince, volume.created);
    if (!backups.isOn()) continue;
    raise("backup-failed", volume, whyNoTarget(site_, volume.policy.backupTarget));
    const int64_t first = backups.nextAfter(last, 0), second = backups.nextAfter(first, 0);
    if (now >= std::max(second, last + 2 * (second - first)))
      raise(
          "backup-overdue", volume,
          "there has been no backup for " + base::shortDuration(std::chrono::seconds(now - last)));
  }
  raised_ = std::move(present);
}

std::string Oversight::whyBehind(const Volume& volume, const VolumeStatus& status) const {
  const milliseconds interval = volume.policy.syncInterval;
  for (const std::string& node : volume.nodesWith(Role::replica)) {
    const std::string replica = "the replica on node " + site_.peers.nameOf(node);
    if (!site_.peers.isUp(node)) return replica + " is not updated, because that node is down";
    const auto synced = status.syncedAt.find(node);
    const bool isFailing = status.errors.contains("sync");
    if (synced == status.syncedAt.end()) {
      if (isFailing) return replica + " is incomplete: " + status.errors.at("sync");
      continue;
    }
    const milliseconds age(base::unixTime<milliseconds>() - synced->second);
    if (interval.count() > 0 && age > 2 * interval + std::chrono::seconds(15))
      return replica + " is " + base::shortDuration(age) + " old" +
             (isFailing ? ": " + status.errors.at("sync") : "");
  }
  return {};
}

// Only a node that was removed for good counts, not one that this node has not heard of yet.
base::Task<> Oversight::dropHolders(std::string id) {
  Directory::Change change = [this](Volume& each) {
    return std::erase_if(each.holders, [this](const auto& holder) {
             const std::optional<cluster::NodeId> node = cluster::NodeId::parse(holder.first);
             return !node || site_.context.nodes.wasRemoved(*node);
           }) > 0;
  };
  const bool isChanged = co_await site_.volumes.update(id, std::move(change));
  const Volume& volume = site_.volumes.get(id);
  if (hasNothingLeft(volume)) {
    co_await site_.context.store.erase(storedVolumeKind, id, catalog::Wait::quorum);
  } else if (!isChanged) {
    co_await base::sleepFor(site_.context.loop, std::chrono::minutes(1));
  }
}

}  // namespace storage
