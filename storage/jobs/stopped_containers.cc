#include "storage/jobs/stopped_containers.h"

#include <algorithm>
#include <ranges>

#include "storage/jobs/stop_markers.h"
#include "storage/jobs/users.h"

namespace storage {

bool mayHaveStoppedContainers(const Site& site) {
  return std::ranges::any_of(site.volumes.all() | std::views::values, [](const Volume& each) {
    return !each.removed && (each.policy.consistency == labels::Consistency::stop || each.restore ||
                             each.handover || each.loss || !each.restarts.empty());
  });
}

bool willBeStarted(const Site& site, const std::string& id) {
  const Follower stopped{id, true};
  for (const Volume& each : site.volumes.all() | std::views::values) {
    if (each.removed) continue;
    if ((each.restore && std::ranges::contains(each.restore->containers, stopped)) ||
        (each.handover && std::ranges::contains(each.handover->containers, stopped)) ||
        (each.loss && std::ranges::contains(each.loss->containers, stopped)))
      return true;
  }

  const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
  if (!entry) return false;
  // A handover lists the containers that it has stopped, but not their successors.
  const auto isHandedOver = [&site](const std::string& name) {
    const Volume* volume = site.volumes.named(name);
    return volume && site.volumes.handoverOf(*volume);
  };
  return std::ranges::any_of(entry->second.volumes, isHandedOver) ||
         isStoppedBySnapshot(site, *entry) ||
         site.context.records.find(entry->second.owner, std::string(wantedRecords) + id);
}

}  // namespace storage
