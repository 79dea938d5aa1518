#include "cluster/catalog/foreign_holders.h"

#include "cluster/agent/environments.h"
#include "cluster/catalog/claim_holders.h"
#include "cluster/catalog/container_record.h"

namespace catalog {
namespace {

// The records of this node's environment are decoded for the other feed, and not again here.
constexpr RecordKind<std::string_view> undecodedContainers{
    containerRecords, [](const cluster::NodeId&, std::string_view, std::string_view record) {
      return std::optional(record);
    }};

}  // namespace

ForeignHolders::ForeignHolders(const cluster::Agent& agent, const cluster::EnvironmentView& view,
                               RecordFeed& feed)
    : agent_(agent) {
  feed.onMembership({nullptr, [this] { nodes_.clear(); }});
  feed.on(undecodedContainers, {[this, &view](const FedRecord<std::string_view>& record) {
                                  if (nodes_.contains(record.owner) || !view.contains(record.owner))
                                    namesOf(record.owner).put(record.name, record.value);
                                },
                                [this](const cluster::NodeId& owner, const std::string& id) {
                                  const auto node = nodes_.find(owner);
                                  if (node == nodes_.end()) return;
                                  node->second.erase(id);
                                  if (node->second.byId.empty()) nodes_.erase(node);
                                }});
}

std::optional<cluster::Holding> ForeignHolders::find(std::string_view environmentId,
                                                     std::string_view claim) {
  const bool isVolume = claim.starts_with(docker::recordsOf(docker::ObjectKind::volume));
  if (!isVolume && !claim.starts_with(nameClaims)) return std::nullopt;
  for (const auto& [node, version] : agent_.state().versions()) {
    if (cluster::environmentServedBy(agent_, node) != environmentId) continue;
    if (!isVolume) {
      if (auto holding = container(node, claim.substr(nameClaims.size()))) return holding;
    } else if (const cluster::Record* record = agent_.find(node, std::string(claim))) {
      return cluster::Holding{std::string(node.text()), node, record->version};
    }
  }
  return std::nullopt;
}

// If the record of a removed container lingers, the later record has the name.
std::optional<cluster::Holding> ForeignHolders::container(const cluster::NodeId& node,
                                                          std::string_view name) {
  std::optional<cluster::Holding> latest;
  for (auto [each, end] = namesOf(node).ids.equal_range(name); each != end; ++each) {
    const cluster::Record* record = agent_.find(node, std::string(containerRecords) + each->second);
    if (record && (!latest || record->version > latest->version))
      latest = {each->second, node, record->version};
  }
  return latest;
}

ForeignHolders::Names& ForeignHolders::namesOf(const cluster::NodeId& node) {
  const auto [entry, isNew] = nodes_.try_emplace(node);
  Names& names = entry->second;
  if (!isNew) return names;
  agent_.eachOf(node, containerRecords, [&](const std::string& key, const cluster::Record& record) {
    names.put(key.substr(containerRecords.size()), record.value);
  });
  return names;
}

void ForeignHolders::Names::put(const std::string& id, std::string_view record) {
  erase(id);
  std::optional<ContainerFacts> facts = containerFacts(id, record);
  if (!facts) return;
  for (const std::string& name : facts->names) ids.emplace(name, id);
  byId[id] = std::move(facts->names);
}

void ForeignHolders::Names::erase(const std::string& id) {
  const auto known = byId.find(id);
  if (known == byId.end()) return;
  for (const std::string& name : known->second) {
    auto [each, end] = ids.equal_range(name);
    while (each != end) each = each->second == id ? ids.erase(each) : std::next(each);
  }
  byId.erase(known);
}

}  // namespace catalog
