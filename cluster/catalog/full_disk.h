#pragma once

// The record by which a node says that its engine's disk is too full for further copies of images.

#include "cluster/records.h"

namespace catalog {

inline constexpr const char* fullDiskRecord = "full-disk";

inline bool hasFullDisk(const cluster::Records& records, const cluster::NodeId& node) {
  return records.find(node, fullDiskRecord) != nullptr;
}

}  // namespace catalog
