#include "storage/jobs/stop_markers.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "storage/worker/cluster_markers.h"
#include "storage/worker/markers.h"
#include "workloads/orchestrator/model/stopped_records.h"

namespace storage {
namespace {

constexpr const char* stopMarkerPrefix = "stopped-";
// A marker has one container ID on each line. This line precedes those whose stops have not ended.
constexpr std::string_view stoppingLine = "#stopping";

StopMarker parseStopMarker(StopMarker marker, std::istream& lines) {
  bool isStopping = false;
  for (std::string line; lines >> line;) {
    if (line == stoppingLine) {
      isStopping = true;
    } else {
      (isStopping ? marker.stopping : marker.stopped).push_back({line, true});
    }
  }
  return marker;
}

std::vector<StopMarker> parseRemoteStopMarkers(const ClusterMarkers& contents) {
  std::vector<StopMarker> markers;
  for (const auto& [name, content] : contents) {
    std::istringstream lines(content);
    markers.push_back(parseStopMarker({.name = name, .isRemote = true}, lines));
  }
  return markers;
}

std::string formatStopMarker(const StopMarker& marker) {
  std::string text;
  for (const Follower& each : marker.stopped) text.append(each.id).append("\n");
  if (!marker.stopping.empty()) text.append(stoppingLine).append("\n");
  for (const Follower& each : marker.stopping) text.append(each.id).append("\n");
  return text;
}

std::vector<std::string> containersIn(const std::vector<StopMarker>& markers) {
  std::vector<std::string> ids;
  for (const StopMarker& marker : markers) {
    for (const Follower& each : marker.stopped) ids.push_back(each.id);
    for (const Follower& each : marker.stopping) ids.push_back(each.id);
  }
  return ids;
}

}  // namespace

StopMarker newLocalStopMarker(const Site& site) {
  return {.name = newMarker(site.directory, stopMarkerPrefix)};
}

StopMarker newRemoteStopMarker() {
  return {.name = newClusterMarker(stopMarkerPrefix), .isRemote = true};
}

base::Task<> createStopMarker(Site& site, StopMarker marker) {
  if (!marker.isRemote) co_return co_await updateStopMarker(site, std::move(marker));
  const std::string text = formatStopMarker(marker);
  if (text.empty()) co_return;
  co_await createClusterMarker(site, marker.name, text);
  publishStopMarkers(site);
}

base::Task<> updateStopMarker(Site& site, StopMarker marker) {
  const std::string text = formatStopMarker(marker);
  if (marker.isRemote) {
    const bool isHeld = co_await updateClusterMarker(site, marker.name, text);
    publishStopMarkers(site);
    if (isHeld || text.empty()) co_return;
    co_await createClusterMarker(site, newClusterMarker(stopMarkerPrefix), text);
    throw std::runtime_error(
        "the volume's home was unreachable, so the leader has started its containers");
  }
  if (text.empty()) {
    std::filesystem::remove(marker.name);
  } else {
    co_await writeMarker(site.context.loop, marker.name, text);
  }
  publishStopMarkers(site);
}

std::vector<StopMarker> leftLocalStopMarkers(const Site& site, const std::set<std::string>& inUse) {
  std::vector<StopMarker> markers;
  for (const std::string& path : leftMarkers(site.directory, stopMarkerPrefix, inUse)) {
    std::ifstream file(path);
    markers.push_back(parseStopMarker({.name = path}, file));
  }
  return markers;
}

base::Task<std::vector<StopMarker>> leftRemoteStopMarkers(Site& site,
                                                          const std::set<std::string>& inUse) {
  const ClusterMarkers contents = co_await leftClusterMarkers(site, stopMarkerPrefix, inUse);
  // The write may have shown that another node has taken a marker over.
  publishStopMarkers(site);
  co_return parseRemoteStopMarkers(contents);
}

void onRemoteStopMarker(Site& site, std::function<void()> listener) {
  onClusterMarker(site, stopMarkerPrefix, std::move(listener));
}

void publishStopMarkers(Site& site) {
  std::vector<StopMarker> markers = leftLocalStopMarkers(site, {});
  std::ranges::move(
      parseRemoteStopMarkers(listClusterMarkers(site, stopMarkerPrefix, site.peers.self())),
      std::back_inserter(markers));
  std::set<std::string> missing, stale;
  for (const std::string& id : containersIn(markers))
    missing.insert(std::string(orchestrator::stoppedRecords) + id);
  site.context.records.eachOfOurs(orchestrator::stoppedRecords,
                                  [&](const std::string& key, const auto&) {
                                    if (missing.erase(key) == 0) stale.insert(key);
                                  });
  for (const std::string& key : stale) site.context.records.erase(key);
  for (const std::string& key : missing) site.context.records.put(key, "true");
}

// A node that is down keeps its records after the leader has started the containers on other nodes.
bool hasStoppedRecord(const Site& site, const catalog::ContainerIndex::Entry& container) {
  const std::string key = std::string(orchestrator::stoppedRecords) + container.first;
  return std::ranges::any_of(site.context.nodes.nodes(), [&](const cluster::Node& node) {
    return (node.up || node.id == container.second.owner) &&
           site.context.records.find(node.id, key);
  });
}

std::vector<std::string> remotelyStoppedContainers(const Site& site) {
  return containersIn(parseRemoteStopMarkers(listClusterMarkers(site, stopMarkerPrefix)));
}

}  // namespace storage
