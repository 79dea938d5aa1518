#pragma once

// The containers that storage has stopped and not yet started again. A file lists those on this
// node, and a cluster marker lists those on other nodes, which use a shared volume. The holder also
// publishes a record for each container.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "storage/worker/site.h"

namespace storage {

struct StopMarker {
  std::string name;  // the path of a file, or the name of a cluster marker
  bool isRemote = false;
  std::vector<Follower> stopped = {};
  std::vector<Follower> stopping = {};  // the engine may not have finished these stops
};

// These return a marker that has an unused name, and is not saved yet.
StopMarker newLocalStopMarker(const Site& site);
StopMarker newRemoteStopMarker();
base::Task<> createStopMarker(Site& site, StopMarker marker);
// Removes a marker without containers. If another node has taken the marker over, this node may
// have stopped a container after that node has started it. It then creates a new marker, and
// throws.
base::Task<> updateStopMarker(Site& site, StopMarker marker);

// These return this node's saved markers, except those with the names in `inUse`.
std::vector<StopMarker> leftLocalStopMarkers(const Site& site, const std::set<std::string>& inUse);
base::Task<std::vector<StopMarker>> leftRemoteStopMarkers(Site& site,
                                                          const std::set<std::string>& inUse);
// Calls `listener` when this node creates or takes over a marker of remote containers.
void onRemoteStopMarker(Site& site, std::function<void()> listener);
// Makes this node's records match its markers.
void publishStopMarkers(Site& site);

bool hasStoppedRecord(const Site& site, const catalog::ContainerIndex::Entry& container);
// Returns the IDs in the cluster markers of all nodes.
std::vector<std::string> remotelyStoppedContainers(const Site& site);

}  // namespace storage
