#pragma once

// Markers for what has to be undone on other nodes, such as the stop of a shared volume's writer.
// Each is an object of the cluster that one node holds, so that the leader can take it over when
// that node goes down. The writes need a quorum, and throw base::ApiError without one.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "storage/worker/site.h"

namespace storage {

// The contents of markers, by name.
using ClusterMarkers = std::map<std::string, std::string>;

// Returns an unused name that starts with `prefix`.
std::string newClusterMarker(const std::string& prefix);
// Does nothing if the content is empty.
base::Task<> createClusterMarker(Site& site, std::string name, std::string content);
// Empty content removes the marker. Returns false if this node does not hold it.
base::Task<bool> updateClusterMarker(Site& site, std::string name, std::string content);

// Returns the markers of all nodes, or those of the node with the ID `holder`.
ClusterMarkers listClusterMarkers(const Site& site, const std::string& prefix,
                                  const std::string& holder = "");
// Returns the markers that this node holds and that are not in use. A write confirms each, because
// this node's copy is outdated after an absence.
base::Task<ClusterMarkers> leftClusterMarkers(Site& site, std::string prefix,
                                              const std::set<std::string>& inUse);
// Calls `listener` once for each marker that this node creates or takes over.
void onClusterMarker(Site& site, std::string prefix, std::function<void()> listener);

// Whether a node that is down or has left holds a marker.
bool hasOrphanedMarkers(const Site& site);
base::Task<> takeOverOrphanedMarkers(Site& site);

}  // namespace storage
