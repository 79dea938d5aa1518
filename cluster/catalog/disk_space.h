#pragma once

// The record in which a node says how much space its engine has for images.

#include <cstdint>
#include <limits>

#include "base/fields.h"
#include "cluster/records.h"

namespace catalog {

inline constexpr const char* diskSpaceRecord = "disk-space";

// The defaults are for a node that has no record.
struct DiskSpace {
  bool isFull = false;                                 // by the setting cleanup_above
  int64_t free = std::numeric_limits<int64_t>::max();  // in bytes
  int64_t room = std::numeric_limits<int64_t>::max();  // until it is full

  // The engine unpacks an image in a temporary directory, both to send and to load it.
  bool canTransfer(int64_t imageSize) const { return free / 2 > imageSize; }
  bool hasRoomFor(int64_t imageSize) const {
    return !isFull && room > imageSize && canTransfer(imageSize);
  }
  void fields(base::Fields& f) { f("Full", isFull)("Free", free)("Room", room); }
};

DiskSpace diskSpaceOf(const cluster::Records& records, const cluster::NodeId& node);

}  // namespace catalog
