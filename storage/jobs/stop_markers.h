#pragma once

// The containers that a snapshot has stopped and not yet started again, and those that a restore
// could not start on another node. A file keeps them across a restart of droverd, and a record for
// each container shows them to the other nodes.

#include <set>
#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

struct StopMarker {
  std::string path;
  std::vector<Follower> containers = {};
  bool isStopping = true;  // the engine may not have finished the stops
};

// Returns a marker that has an unused path, and is not saved yet.
StopMarker newStopMarker(const Site& site);
// Returns the saved markers, except those with these paths.
std::vector<StopMarker> readStopMarkers(const Site& site, const std::set<std::string>& inUse);
// Removes the file of a marker without containers.
base::Task<> saveStopMarker(Site& site, StopMarker marker);
// Makes this node's records match its files.
void publishStopMarkers(Site& site);

bool isStoppedBySnapshot(const Site& site, const catalog::ContainerIndex::Entry& container);

}  // namespace storage
