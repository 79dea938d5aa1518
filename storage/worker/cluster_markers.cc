#include "storage/worker/cluster_markers.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

namespace storage {
namespace {

struct HeldMarker {
  std::string node, content;
};

// The first line of the value is the ID of the node.
std::optional<HeldMarker> decodeMarker(std::string_view, const cluster::ObjectVersion& stored) {
  const size_t end = stored.value.find('\n');
  if (end == std::string::npos) return std::nullopt;
  return HeldMarker{stored.value.substr(0, end), stored.value.substr(end + 1)};
}

std::string encodeMarker(const HeldMarker& marker) {
  return marker.node + "\n" + marker.content;
}

constexpr catalog::ObjectKind<HeldMarker> markerKind{"storage-marker/", decodeMarker, encodeMarker};

// Returns false unless `holder` has the marker.
base::Task<bool> editMarker(Site& site, std::string name, std::string holder,
                            std::function<void(HeldMarker&)> edit) {
  bool isHeld = false;
  const auto change = [&](std::optional<HeldMarker>& marker) {
    isHeld = marker && marker->node == holder;
    if (marker && isHeld) edit(*marker);
    return isHeld;
  };
  co_await site.context.store.update(markerKind, name, change, catalog::Wait::quorum);
  co_return isHeld;
}

}  // namespace

std::string newClusterMarker(const std::string& prefix) {
  return prefix + catalog::randomId();
}

// ObjectStore::create() would succeed without a quorum.
base::Task<> createClusterMarker(Site& site, std::string name, std::string content) {
  if (content.empty()) co_return;
  const auto create = [&](std::optional<HeldMarker>& marker) {
    marker = HeldMarker{site.peers.self(), content};
    return true;
  };
  co_await site.context.store.update(markerKind, name, create);
}

base::Task<bool> updateClusterMarker(Site& site, std::string name, std::string content) {
  std::function<void(HeldMarker&)> replace = [&](HeldMarker& marker) { marker.content = content; };
  const bool isHeld = co_await editMarker(site, name, site.peers.self(), std::move(replace));
  if (isHeld && content.empty())
    co_await site.context.store.erase(markerKind, name, catalog::Wait::quorum);
  co_return isHeld;
}

ClusterMarkers listClusterMarkers(const Site& site, const std::string& prefix,
                                  const std::string& holder) {
  ClusterMarkers markers;
  for (auto& [name, marker] : site.context.store.list(markerKind, prefix)) {
    if (holder.empty() || marker.node == holder) markers[name] = std::move(marker.content);
  }
  return markers;
}

base::Task<ClusterMarkers> leftClusterMarkers(Site& site, std::string prefix,
                                              const std::set<std::string>& inUse) {
  const ClusterMarkers all = listClusterMarkers(site, prefix, site.peers.self());
  ClusterMarkers left;
  for (const std::string& name : all | std::views::keys) {
    if (inUse.contains(name)) continue;
    std::string content;
    std::function<void(HeldMarker&)> read = [&](HeldMarker& marker) { content = marker.content; };
    const bool isHeld = co_await editMarker(site, name, site.peers.self(), std::move(read));
    if (isHeld) left[name] = std::move(content);
  }
  co_return left;
}

void onClusterMarker(Site& site, std::string prefix, std::function<void()> listener) {
  site.context.store.watch(markerKind,
                           [&site, prefix = std::move(prefix), listener = std::move(listener),
                            held = std::make_shared<std::set<std::string>>()](
                               const std::string& name, const std::optional<HeldMarker>& marker) {
                             if (!marker || marker->node != site.peers.self()) {
                               held->erase(name);
                             } else if (name.starts_with(prefix) && held->insert(name).second) {
                               listener();
                             }
                           });
}

bool hasOrphanedMarkers(const Site& site) {
  return std::ranges::any_of(site.context.store.list(markerKind), [&site](const auto& each) {
    return !site.peers.isUp(each.second.node);
  });
}

base::Task<> takeOverOrphanedMarkers(Site& site) {
  const std::map<std::string, HeldMarker> all = site.context.store.list(markerKind);
  for (const auto& each : all) {
    const std::string& holder = each.second.node;
    if (site.peers.isUp(holder)) continue;
    std::function<void(HeldMarker&)> take = [&](HeldMarker& marker) {
      marker.node = site.peers.self();
    };
    const bool isTaken = co_await editMarker(site, each.first, holder, std::move(take));
    if (isTaken)
      site.context.log.warn("finishing a storage operation of a node that is down",
                            {{"node", site.peers.nameOf(holder)}, {"marker", each.first}});
  }
}

}  // namespace storage
