#include "storage/jobs/hook_turns.h"

#include "storage/jobs/followers.h"
#include "storage/jobs/users.h"

namespace storage {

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

}  // namespace storage
