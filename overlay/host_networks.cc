#include "overlay/host_networks.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "base/json.h"
#include "cluster/catalog/network_record.h"
#include "docker/merge_json.h"
#include "docker/status_text.h"

namespace overlay {
namespace {

constexpr size_t keptRemoved = 32;

// Ordered as in the merged list of networks, which shows the oldest one of a name.
struct NamedNetwork {
  int64_t created = 0;
  std::string node, id, project;
  auto operator<=>(const NamedNetwork&) const = default;
};

}  // namespace

void HostNetworks::follow(catalog::RecordFeed& feed) {
  feed.on(catalog::networkKind,
          {[this](const catalog::FedRecord<catalog::NetworkFacts>& record) {
             if (names_.emplace(record.name, record.value.name).second)
               byName_[record.value.name].emplace(record.name, record.owner);
           },
           [this](const cluster::NodeId&, const std::string& id) { erase(id); }});
  feed.onMembership({nullptr, [this] {
                       byName_.clear();
                       names_.clear();
                     }});
}

void HostNetworks::erase(const std::string& id) {
  const auto known = names_.extract(id);
  if (!known) return;
  const auto named = byName_.find(known.mapped());
  named->second.erase(id);
  if (named->second.empty()) byName_.erase(named);
  removed_.push_front(id);
  if (removed_.size() > keptRemoved) removed_.pop_back();
}

bool HostNetworks::isOnThisNode(std::string_view name) const {
  const auto named = byName_.find(name);
  return named != byName_.end() && std::ranges::any_of(named->second, [this](const auto& each) {
           return each.second == nodes_.self();
         });
}

bool HostNetworks::knows(std::string_view id) const {
  return names_.contains(id) || std::ranges::contains(removed_, id);
}

ListedIds HostNetworks::listedIds() const {
  ListedIds ids;
  for (const auto& [name, owners] : byName_) {
    if (owners.size() > 1 || overlays_.countOf(name) > 0) addListedIds(name, owners, ids);
  }
  return ids;
}

std::string HostNetworks::withSharedNames(const docker::CreateRequest& request) const {
  docker::CreateRequest named = request;
  for (const auto& [omitted, listed] : listedIds()) {
    const std::string& name = names_.at(omitted);
    if (named.networkMode() == listed.id) named.setNetworkMode(name);
    docker::CreateRequest::Endpoints endpoints = named.endpoints();
    const auto found =
        std::ranges::find(endpoints, listed.id, [](const auto& each) { return each.first; });
    if (found == endpoints.end()) continue;
    found->first = name;
    named.setEndpoints(endpoints);
  }
  return named.body();
}

void HostNetworks::addListedIds(const std::string& name, const Owners& owners,
                                ListedIds& ids) const {
  std::vector<NamedNetwork> all;
  for (const auto& [id, owner] : owners) {
    const cluster::Record* record =
        records_.find(owner, std::string(catalog::networkKind.prefix) + id);
    if (!record) continue;
    const rapidjson::Document json = base::parseJson(record->value);
    const int64_t created = docker::parseTime(base::text(json, "Created"));
    all.push_back({created == 0 ? std::numeric_limits<int64_t>::max() : created,
                   std::string(owner.text()), id,
                   std::string(base::text(base::child(json, "Labels"), composeProjectLabel))});
  }
  if (all.empty()) return;
  const std::string listed =
      overlays_.countOf(name) > 0 ? overlays_.find(name)->id : std::ranges::min(all).id;
  for (const NamedNetwork& each : all) {
    if (each.id != listed) ids[each.id] = {listed, each.project};
  }
}

}  // namespace overlay
