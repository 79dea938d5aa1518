#include "workloads/volumes/volume_conflicts.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/catalog/volume_record.h"

namespace volumes {
namespace {

// A record of a volume may come before that of the container it was made for, and after that of the
// next volume of its name.
constexpr base::milliseconds recordsSettled(3'000);

// The copies that running tasks of one service use on several nodes, with the other copies of that
// service. Volumes that an earlier version of droverd created for them have no label.
std::set<cluster::NodeId> copiesOfReplicas(const std::string& name,
                                           const std::vector<cluster::NodeId>& nodes,
                                           const catalog::ContainerIndex& index) {
  std::map<std::string, std::set<cluster::NodeId>> running, all;  // by service
  for (const cluster::NodeId& node : nodes) {
    for (const catalog::ContainerIndex::Entry* user : usersOn(index, node, name)) {
      const std::string* service =
          catalog::findLabel(user->second.labels, "com.docker.swarm.service.id");
      if (service) all[*service].insert(node);
      if (service && user->second.running) running[*service].insert(node);
    }
  }
  std::set<cluster::NodeId> copies;
  for (const auto& [service, on] : running) {
    if (on.size() > 1) copies.merge(all[service]);
  }
  return copies;
}

std::string namesOf(const VolumeConflict& conflict, const cluster::Nodes& all) {
  std::vector<std::string> names;
  for (const cluster::Node& each : all.nodes()) {
    bool has =
        std::find(conflict.nodes.begin(), conflict.nodes.end(), each.id) != conflict.nodes.end();
    if (has) names.push_back(each.name);
  }
  return inWords(std::move(names));
}

// Returns a warning if replicas run on volumes that began empty, and nothing uses the original.
std::string whyOriginalIsUnused(const VolumeConflict& copies, const cluster::Nodes& nodes,
                                const cluster::Records& records,
                                const catalog::ContainerIndex& index) {
  VolumeConflict originals, inUse;
  for (const cluster::NodeId& node : copies.nodes) {
    const catalog::VolumeFacts facts = catalog::volumeFactsOn(records, node, copies.name);
    const bool isUsed = std::ranges::any_of(usersOn(index, node, copies.name),
                                            [](const auto* user) { return user->second.running; });
    if (facts.isShared || facts.isExternal || (isUsed && !facts.isPerNode)) return {};
    if (!facts.isPerNode) originals.nodes.push_back(node);
    if (isUsed) inUse.nodes.push_back(node);
  }
  if (originals.nodes.size() != 1 || inUse.nodes.empty()) return {};
  return "volume " + copies.name + " on node " + namesOf(originals, nodes) +
         " is not in use, and tasks have other data under its name on " + namesOf(inUse, nodes) +
         "; remove the volumes that you do not need with \"docker volume rm NODE/" + copies.name +
         "\"";
}

}  // namespace

std::vector<const catalog::ContainerIndex::Entry*> usersOn(const catalog::ContainerIndex& index,
                                                           const cluster::NodeId& node,
                                                           const std::string& volume) {
  std::vector<const catalog::ContainerIndex::Entry*> users;
  for (const auto& [id, entry] : index.of(node)) {
    const std::vector<std::string>& mounted = entry->second.volumes;
    if (std::find(mounted.begin(), mounted.end(), volume) != mounted.end()) users.push_back(entry);
  }
  return users;
}

std::string inWords(std::vector<std::string> nodes) {
  std::sort(nodes.begin(), nodes.end());
  std::string words;
  for (const std::string& each : nodes) words += (words.empty() ? "" : " and ") + each;
  return words;
}

std::vector<VolumeConflict> volumeConflicts(const catalog::ObjectIndex& objects,
                                            const cluster::Records& records,
                                            const catalog::ContainerIndex& index) {
  std::vector<VolumeConflict> conflicts;
  std::map<std::string, std::vector<cluster::NodeId>> shared =
      objects.shared(docker::ObjectKind::volume);
  if (shared.empty()) return conflicts;
  std::set<std::pair<cluster::NodeId, std::string>> ofEachNode;
  for (const auto& [id, global] : index.globals()) {
    const catalog::ContainerIndex::Container& entry = global.first->second;
    for (const std::string& volume : entry.volumes) ofEachNode.emplace(entry.owner, volume);
  }
  for (auto& [name, nodes] : shared) {
    if (catalog::volumeFactsOn(records, nodes.front(), name).isShared) continue;
    const std::set<cluster::NodeId> ofReplicas = copiesOfReplicas(name, nodes, index);
    std::erase_if(nodes, [&, &volume = name](const cluster::NodeId& each) {
      const catalog::VolumeFacts facts = catalog::volumeFactsOn(records, each, volume);
      return facts.isPerNode || facts.isExternal || ofReplicas.contains(each) ||
             ofEachNode.contains({each, volume});
    });
    if (nodes.size() > 1) conflicts.push_back({name, std::move(nodes)});
  }
  return conflicts;
}

std::vector<std::string> volumeWarnings(const cluster::Nodes& nodes,
                                        const cluster::Records& records,
                                        const catalog::ObjectIndex& objects,
                                        const catalog::ContainerIndex& index) {
  std::vector<std::string> warnings;
  for (const VolumeConflict& each : volumeConflicts(objects, records, index)) {
    VolumeConflict inUse = each;
    std::erase_if(inUse.nodes, [&](const cluster::NodeId& node) {
      return std::ranges::none_of(usersOn(index, node, each.name),
                                  [](const auto* user) { return user->second.running; });
    });
    warnings.push_back("volume " + each.name + " is on nodes " + namesOf(each, nodes) +
                       "; keep one of them" +
                       (inUse.nodes.empty() ? "" : " (in use on " + namesOf(inUse, nodes) + ")"));
  }
  for (const auto& [name, holders] : objects.shared(docker::ObjectKind::volume)) {
    std::string why = whyOriginalIsUnused({name, holders}, nodes, records, index);
    if (!why.empty()) warnings.push_back(std::move(why));
  }
  return warnings;
}

VolumeConflicts::VolumeConflicts(Parts parts)
    : parts_(parts),
      controller_(
          parts_,
          {.name = "volume-conflicts", .delay = recordsSettled, .resync = std::chrono::minutes(5)},
          [this] { reconcile(); }) {
  parts_.feed.on(catalog::volumeKind, {[this](const auto&) { controller_.wake(); }});
}

void VolumeConflicts::reconcile() {
  std::set<std::string> present;
  for (const VolumeConflict& each : volumeConflicts(parts_.objects, parts_.records, parts_.index)) {
    bool isOurs =
        std::find(each.nodes.begin(), each.nodes.end(), parts_.nodes.self()) != each.nodes.end();
    if (!isOurs) continue;
    present.insert(each.name);
    if (told_.contains(each.name)) continue;
    parts_.log.warn("several nodes have a volume with the same name",
                    {{"volume", each.name}, {"nodes", namesOf(each, parts_.nodes)}});
  }
  told_ = std::move(present);
}

}  // namespace volumes
