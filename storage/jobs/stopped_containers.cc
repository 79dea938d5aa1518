#include "storage/jobs/stopped_containers.h"

#include <algorithm>
#include <ranges>

#include "base/json.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/stop_markers.h"
#include "storage/jobs/users.h"

namespace storage {

bool mayHaveStoppedContainers(const Site& site) {
  if (!remotelyStoppedContainers(site).empty()) return true;
  return std::ranges::any_of(site.volumes.all() | std::views::values, [](const Volume& each) {
    return !each.removed && (each.policy.consistency == labels::Consistency::stop || each.restore ||
                             each.handover || each.loss || !each.restarts.empty());
  });
}

bool willBeStarted(const Site& site, const std::string& id) {
  const auto isThisOne = [&](const std::string& each) {
    return each == id || currentIdOf(site, each) == id;
  };
  if (std::ranges::any_of(remotelyStoppedContainers(site), isThisOne)) return true;

  const Follower stopped{id, true};
  for (const Volume& each : site.volumes.all() | std::views::values) {
    if (each.removed) continue;
    if ((each.restore && std::ranges::any_of(each.restore->containers, isThisOne, &Follower::id)) ||
        (each.handover && std::ranges::contains(each.handover->containers, stopped)) ||
        (each.loss && std::ranges::contains(each.loss->containers, stopped)))
      return true;
  }

  const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
  if (!entry) return false;
  // A handover lists the containers that it has stopped, but not their successors. The record of a
  // snapshot's stop may not have arrived while the container is still known as running.
  const auto mayStartIt = [&](const std::string& name) {
    const Volume* volume = site.volumes.named(name);
    return volume &&
           (site.volumes.handoverOf(*volume) ||
            (entry->second.running && volume->policy.consistency == labels::Consistency::stop));
  };
  return std::ranges::any_of(namesMountedBy(site, entry->second), mayStartIt) ||
         hasStoppedRecord(site, *entry) ||
         site.context.records.find(entry->second.owner, std::string(wantedRecords) + id);
}

// The record of a container that has never started names a network as its creator did.
bool willUseNetwork(const Site& site, const std::string& name, const std::string& id) {
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    for (const auto& [key, entry] : site.context.index.of(node.id)) {
      const cluster::Record* record =
          site.context.records.find(node.id, std::string(catalog::containerRecords) + entry->first);
      if (!record || !willBeStarted(site, entry->first)) continue;
      const rapidjson::Document json = base::parseJson(record->value);
      const rapidjson::Value& networks =
          base::child(base::child(json, "NetworkSettings"), "Networks");
      if (base::member(networks, name.c_str()) || base::member(networks, id.c_str())) return true;
    }
  }
  return false;
}

}  // namespace storage
