#include "storage/jobs/per_node_volumes.h"

#include <algorithm>

#include "catalog/volume_record.h"
#include "orchestrator/model/container_labels.h"
#include "volumes/volume_conflicts.h"

namespace storage {

bool perNodeVolumeTakesPolicy(const Site& site, const std::string& name, const labels::Labels& own,
                              const labels::Labels& ofContainer) {
  const catalog::Context& context = site.context;
  const auto hasTask = [&](const cluster::NodeId& node) {
    return std::ranges::any_of(volumes::usersOn(context.index, node, name), [](const auto* user) {
      return user->second.running && orchestrator::isTask(user->second.labels);
    });
  };
  if (!hasTask(context.nodes.self())) return false;
  const bool hasOwnPolicy =
      own.size() > own.count(labels::restoreFromLabel) + own.count(labels::sharedVolumeLabel);
  if (labels::decodeStorage(own).policy.isShared) return hasOwnPolicy;
  if (std::ranges::count_if(context.objects.holders(docker::ObjectKind::volume, name), hasTask) > 1)
    return false;
  const catalog::VolumeFacts facts =
      catalog::volumeFactsOn(context.records, context.nodes.self(), name);
  // A policy would copy a whole network share, or tie a task that is meant to move to this node.
  return hasOwnPolicy || !facts.isExternal ||
         (!facts.isOffDisk && !labels::decodeStorage(ofContainer).policy.moves);
}

}  // namespace storage
