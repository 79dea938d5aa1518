#pragma once

// The node label io.drover.lost-after. It delays both the failover by the other nodes and the
// node's own fencing, so they must agree on it: a node that waited longer than the others would go
// on writing beside its successor. A label can change while its node is cut off, and the others
// forget it when they restart. So each node copies its label to an object, which needs a quorum.

#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_store.h"
#include "cluster/records.h"

namespace orchestrator {

class LostAfter {
 public:
  // All must outlive it.
  LostAfter(const catalog::Runtime& runtime, catalog::ObjectStore& store,
            cluster::Records& records);

  // How long the others wait for this node.
  base::milliseconds of(const cluster::NodeId& node) const;
  // How long this node waits before it fences itself. The others wait at least as long.
  base::milliseconds own() const;

 private:
  base::Task<> reconcile();
  base::milliseconds ownLabel() const;

  catalog::Runtime runtime_;
  catalog::ObjectStore& store_;
  // A write that timed out may still take effect, so own() is at most the lowest that was tried.
  // A process that has just started may have been cut off for long, so its first write counts too.
  base::milliseconds unconfirmed_{0};
  catalog::Controller controller_;
};

}  // namespace orchestrator
