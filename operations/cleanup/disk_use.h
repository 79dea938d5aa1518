#pragma once

// How full the disks are on which this node's engine stores images.

#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "operations/cleanup/settings.h"

namespace cleanup {

class DiskUse {
 public:
  // All must outlive it.
  DiskUse(catalog::Context& c, const CleanupSettings& settings) : c_(c), settings_(settings) {}

  // Returns whether this node's disk is full, and tells the other nodes its space. A disk is full
  // from cleanup_above on, until its use is ten points lower.
  base::Task<bool> measure();
  // This node counts its own disk as full only when the others have had time to learn that. Nodes
  // that fill up together would otherwise each rely on the others' copies.
  bool countsAsFull(const cluster::NodeId& node) const;
  static constexpr std::chrono::seconds knownAfter{15};

 private:
  catalog::Context& c_;
  const CleanupSettings& settings_;
  std::optional<base::Time> fullSince_;
  std::vector<std::string> directories_;
};

}  // namespace cleanup
