#include "storage/jobs/per_node_volumes.h"

#include <algorithm>

#include "cluster/catalog/volume_record.h"
#include "storage/jobs/users.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {

bool hasWriterOn(const Site& site, const cluster::NodeId& node, const std::string& name) {
  return std::ranges::any_of(
      volumes::usersOn(site.context.index, node, name), [&](const auto* entry) {
        const std::optional<User> user =
            entry->second.running ? recordedUser(site, *entry) : std::nullopt;
        return user && user->writes(name);
      });
}

bool mayBecomeHome(const Site& site, const std::string& name, const labels::Labels& own) {
  const catalog::Context& context = site.context;
  // Each task creates a shared volume from its mount, so that label alone needs no home.
  if (labels::decodeStorage(own).policy.isShared && own.size() == 1) return false;
  if (hasWriterOn(site, context.nodes.self(), name)) return true;
  const auto holders = context.objects.holders(docker::ObjectKind::volume, name);
  const auto hasUser = [&](std::string_view state, const cluster::NodeId& node) {
    return std::ranges::any_of(volumes::usersOn(context.index, node, name), [&](const auto* entry) {
      const std::optional<User> user = recordedUser(site, *entry);
      return user && user->state == state;
    });
  };
  if (hasUser("running", context.nodes.self()))
    return std::ranges::none_of(holders,
                                [&](const auto& node) { return hasWriterOn(site, node, name); });
  // A step may have ended already. A container that never started may lack its directory.
  const auto hasUsedIt = [&](const auto& node) {
    return hasUser("running", node) || hasUser("exited", node);
  };
  return hasUsedIt(context.nodes.self()) && std::ranges::count_if(holders, hasUsedIt) == 1;
}

// They would copy a whole network share, or ask a device to move.
bool takesContainerLabels(const Site& site, const std::string& name, const labels::Labels& given) {
  const catalog::VolumeFacts facts =
      catalog::volumeFactsOn(site.context.records, site.context.nodes.self(), name);
  return !facts.isPerNode || !facts.isExternal ||
         (!facts.isOffDisk && !labels::decodeStorage(given).policy.moves);
}

std::string otherWritingNodes(const Site& site, const Volume& volume) {
  std::vector<std::string> names;
  for (const cluster::NodeId& node :
       site.context.objects.holders(docker::ObjectKind::volume, volume.name)) {
    const std::string id(node.text());
    if (id != volume.home && !volume.isLeftOn(id) && site.peers.isUp(id) &&
        hasWriterOn(site, node, volume.name))
      names.push_back(site.peers.nameOf(id));
  }
  return volumes::inWords(std::move(names));
}

}  // namespace storage
