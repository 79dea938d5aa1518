#pragma once

// A call that returned is visible to whoever acts on it next: who has made or changed an object of
// the cluster (cluster/object_service.h) waits until all nodes that are up know of it, and of the
// records that its maker knew, or do not answer for a second.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/loop.h"
#include "base/task.h"
#include "catalog/node_client.h"
#include "cluster/causality.h"
#include "cluster/nodes.h"
#include "cluster/object_service.h"

namespace catalog {

class ObjectSpread {
 public:
  // All must outlive it.
  ObjectSpread(base::Loop& loop, NodeClient nodeClient, const cluster::Nodes& nodes,
               const cluster::ObjectService& objects, const cluster::Causality& causality)
      : loop_(loop),
        nodeClient_(nodeClient),
        nodes_(nodes),
        objects_(objects),
        causality_(causality) {}

  // Of this version or a later one; 0: that it is gone.
  base::Task<> untilAllKnow(std::string key, uint64_t index);
  // Of the records alone.
  base::Task<> untilAllKnowRecords();
  // What nodes ask of each other: {"key":...,"index":N}. Ends when it is known here.
  base::Task<> know(std::string request);

  // Whether so many nodes say that they have no such object that no majority can have it. That
  // others are up may be hearsay, so they are asked; ends within a second.
  base::Task<bool> isUnknownToMost(std::string key);
  // What they are asked, {"key":...}, and answer: {"lacks":true}.
  std::string lacks(std::string_view request) const;

 private:
  base::Loop& loop_;
  NodeClient nodeClient_;
  const cluster::Nodes& nodes_;
  const cluster::ObjectService& objects_;
  const cluster::Causality& causality_;
};

}  // namespace catalog
