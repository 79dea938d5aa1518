#include "storage/jobs/hook_markers.h"

#include <fstream>
#include <sstream>

#include "storage/jobs/followers.h"
#include "storage/jobs/users.h"
#include "storage/worker/cluster_markers.h"
#include "storage/worker/markers.h"

namespace storage {

std::vector<OwedHook> parseOwedHooks(std::istream&& lines) {
  std::vector<OwedHook> hooks;
  for (OwedHook each; lines >> each.node >> each.container;) hooks.push_back(each);
  return hooks;
}

std::string replacementOf(const Site& site, const std::string& id) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
  const std::optional<User> task = entry ? recordedUser(site, *entry) : std::nullopt;
  if (!entry || !task || !task->isTask()) return currentIdOf(site, id);
  if (task->isActive() && site.peers.isUp(std::string(entry->second.owner.text()))) return id;
  const std::string slot = task->slot() + ".";
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    for (const auto& [key, other] : site.context.index.of(node.id)) {
      const std::string* name =
          catalog::findLabel(other->second.labels, "com.docker.swarm.task.name");
      if (node.up && other->second.running && name && name->starts_with(slot)) return other->first;
    }
  }
  return id;
}

std::set<std::string> containersWithOwedHooks(const Site& site) {
  std::set<std::string> ids;
  const auto add = [&](const std::vector<OwedHook>& hooks) {
    for (const OwedHook& each : hooks) ids.insert(replacementOf(site, each.container));
  };
  for (const std::string& path : leftMarkers(site.directory, hookMarkers, {}))
    add(parseOwedHooks(std::ifstream(path)));
  if (!site.context.leadership.hasQuorum()) return ids;
  for (const auto& [name, content] : listClusterMarkers(site, hookMarkers))
    add(parseOwedHooks(std::istringstream(content)));
  return ids;
}

}  // namespace storage
