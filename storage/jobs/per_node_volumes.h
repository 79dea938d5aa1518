#pragma once

// A task's volume has the label io.drover.per-node if it mounts a device, or if its service had
// several replicas when the engine created it. Labels cannot change, so such a volume may hold the
// only copy of an application's data.

#include <string>

#include "storage/worker/site.h"

namespace storage {

// Returns whether this node may become the home of a per-node volume with these storage labels.
bool mayBecomeHome(const Site& site, const std::string& name, const labels::Labels& own);

// Returns whether a container's storage labels apply to this node's volume.
bool takesContainerLabels(const Site& site, const std::string& name, const labels::Labels& given);

// Returns the names of the nodes beside its home on which tasks write to the volume, or an empty
// string.
std::string otherWritingNodes(const Site& site, const Volume& volume);

// Returns whether a running container writes to the volume on that node.
bool hasWriterOn(const Site& site, const cluster::NodeId& node, const std::string& name);

}  // namespace storage
