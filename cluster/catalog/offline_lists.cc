#include "cluster/catalog/offline_lists.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/json.h"
#include "cluster/catalog/container_record.h"
#include "cluster/catalog/network_record.h"
#include "cluster/catalog/object_filters.h"
#include "cluster/catalog/volume_record.h"
#include "docker/merge_json.h"

namespace catalog {
namespace {

// It stands in a column of docker ps.
std::string shortLine(std::string_view text) {
  constexpr size_t longest = 200;
  std::string line;
  for (char each : text.substr(0, longest)) {
    if (each == '\n') line += ';';
    line += each >= ' ' && each <= '~' ? each : ' ';
  }
  return text.size() > longest ? line + "..." : line;
}

// By the ids of containers.
std::map<std::string, std::string> reasonsOf(const cluster::Records& records,
                                             const cluster::Nodes& nodes) {
  std::map<std::string, std::string> reasons;
  auto take = [&](const std::string& key, const cluster::Record& record) {
    reasons[key.substr(unhealedRecords.size())] = shortLine(record.value);
  };
  for (const cluster::Node& each : nodes.nodes()) {
    if (each.up) records.eachOf(each.id, unhealedRecords, take);
  }
  return reasons;
}

std::string withReason(const std::string& entry, const std::string& reason) {
  std::optional<docker::JsonObject> object = docker::JsonObject::parse(entry);
  if (!object) return entry;
  object->set("Status", docker::jsonString("Host Down (" + reason + ")"));
  return object->text();
}

}  // namespace

std::string recordedContainers(const cluster::Records& records, const ContainerIndex& index,
                               const cluster::Nodes& nodes, const cluster::NodeId& node) {
  const std::map<std::string, std::string> reasons = reasonsOf(records, nodes);
  std::vector<std::pair<uint64_t, std::string>> entries;
  auto take = [&](const std::string& key, const cluster::Record& record) {
    const std::string id = key.substr(containerRecords.size());
    if (index.wasRemoved(id)) return;
    std::string entry = listedContainer(record.value);
    if (auto why = reasons.find(id); why != reasons.end()) entry = withReason(entry, why->second);
    entries.emplace_back(base::number(base::parseJson(record.value), "Created"), std::move(entry));
  };
  records.eachOf(node, containerRecords, take);
  std::stable_sort(entries.begin(), entries.end(),
                   [](const auto& a, const auto& b) { return a.first > b.first; });
  std::string list = "[";
  for (const auto& [created, json] : entries) {
    if (list.size() > 1) list.push_back(',');
    list.append(json);
  }
  return list + "]";
}

std::optional<std::string> recordedHeld(docker::ObjectKind kind, const cluster::Records& records,
                                        const ContainerIndex& index, const cluster::NodeId& node,
                                        const docker::FilteredQuery& query) {
  std::set<std::string_view> used;
  for (const auto& [id, entry] : index.of(node))
    used.insert(entry->second.volumes.begin(), entry->second.volumes.end());
  std::string list;
  records.eachOf(
      node, docker::recordsOf(kind), [&](const std::string& key, const cluster::Record& record) {
        std::string_view name = std::string_view(key).substr(docker::recordsOf(kind).size());
        std::string listed = kind == docker::ObjectKind::network ? listedNetwork(name, record.value)
                                                                 : listedVolume(name, record.value);
        if (!matchesHeld(kind, listed, query.filters, used.contains(name))) return;
        list += (list.empty() ? "" : ",") + listed;
      });
  if (list.empty()) return std::nullopt;
  list = "[" + list + "]";
  return kind == docker::ObjectKind::volume ? "{\"Volumes\":" + list + ",\"Warnings\":null}" : list;
}

}  // namespace catalog
