#include "storage/jobs/stop_markers.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "storage/worker/markers.h"

namespace storage {
namespace {

constexpr const char* stopMarkerFiles = "stopped-";
constexpr std::string_view stoppedRecords = "stopped/";
// A file has one container ID on each line. This line precedes them until the stops have ended.
constexpr std::string_view stoppingLine = "#stopping";

}  // namespace

StopMarker newStopMarker(const Site& site) {
  return {.path = newMarker(site.directory, stopMarkerFiles)};
}

std::vector<StopMarker> readStopMarkers(const Site& site, const std::set<std::string>& inUse) {
  std::vector<StopMarker> markers;
  for (const std::string& path : leftMarkers(site.directory, stopMarkerFiles, inUse)) {
    StopMarker& marker = markers.emplace_back(StopMarker{.path = path, .isStopping = false});
    std::ifstream file(path);
    for (std::string line; file >> line;) {
      if (line == stoppingLine) {
        marker.isStopping = true;
      } else {
        marker.containers.push_back({line, true});
      }
    }
  }
  return markers;
}

base::Task<> saveStopMarker(Site& site, StopMarker marker) {
  if (marker.containers.empty()) {
    std::filesystem::remove(marker.path);
  } else {
    std::string text = marker.isStopping ? std::string(stoppingLine) + "\n" : "";
    for (const Follower& each : marker.containers) text += each.id + "\n";
    co_await writeMarker(site.context.loop, marker.path, std::move(text));
  }
  publishStopMarkers(site);
}

void publishStopMarkers(Site& site) {
  std::set<std::string> missing, stale;
  for (const StopMarker& marker : readStopMarkers(site, {})) {
    for (const Follower& each : marker.containers)
      missing.insert(std::string(stoppedRecords) + each.id);
  }
  site.context.records.eachOfOurs(stoppedRecords, [&](const std::string& key, const auto&) {
    if (missing.erase(key) == 0) stale.insert(key);
  });
  for (const std::string& key : stale) site.context.records.erase(key);
  for (const std::string& key : missing) site.context.records.put(key, "true");
}

// The home of a shared volume also stops containers on other nodes.
bool isStoppedBySnapshot(const Site& site, const catalog::ContainerIndex::Entry& container) {
  const std::string key = std::string(stoppedRecords) + container.first;
  return std::ranges::any_of(site.context.nodes.nodes(), [&](const cluster::Node& node) {
    return site.context.records.find(node.id, key) != nullptr;
  });
}

}  // namespace storage
