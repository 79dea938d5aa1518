#pragma once

// Which containers can be moved to another node, and moving them one after the other, for whoever
// has a reason: uneven load, a node that is drained, a container that is unhealthy.

#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/causality.h"
#include "cluster/records.h"
#include "workloads/orchestrator/create/catch_up.h"
#include "workloads/orchestrator/move/container_move.h"
#include "workloads/scheduler/scheduler.h"

namespace orchestrator {

// Its name, for people; its id if it has none.
inline std::string calledName(const catalog::ContainerIndex::Entry& container) {
  return container.second.names.empty() ? container.first : container.second.names.front();
}

class Relocation {
 public:
  // What it is made of; all must outlive it.
  struct Parts : catalog::Runtime {
    const cluster::Records& records;
    cluster::Causality& causality;
    CatchUp& catchUp;
    const catalog::ContainerIndex& index;
    const catalog::Locator& locator;
    scheduler::Scheduler& scheduler;
    ContainerMove& moves;
  };
  explicit Relocation(Parts parts) : parts_(parts) {}

  using Entry = catalog::ContainerIndex::Entry;

  // What it was made with; or why it cannot be made again on another node. `mayPause`: it may be
  // stopped before its successor starts, as one must be that asks for an address, and it may lose
  // its volumes if its labels say so.
  base::Result<std::unique_ptr<labels::Policy>> policyOf(const Entry& container,
                                                         bool mayPause) const;
  bool isDrained(const cluster::NodeId& node) const;
  // See units.h.
  std::vector<Unit> unitsOn(const cluster::NodeId& node) const;
  // Why it cannot be moved alone though its spec says nothing against it; empty if it can. Takes a
  // look at all specs of its node.
  std::string heldBack(const Entry& container) const;

  // Waits until nobody else moves anything. That lasts as long as what it gives.
  base::Task<std::shared_ptr<void>> turn();

  struct Moved {
    std::string name;
    std::string id;     // before
    std::string newId;  // empty: it was not moved
    std::string from;   // names of nodes
    std::string to;
    std::string why;  // it was to be moved
    std::string failed;
  };
  // To that node. For who has the turn. What it gives is about the unit's first container.
  base::Task<Moved> move(Unit unit, cluster::Node to, std::string why);
  // To the best of the others that take all of it.
  base::Task<Moved> moveAway(Unit unit, std::string why);

 private:
  base::Result<cluster::Node> nodeFor(const Unit& unit) const;
  base::Task<> awaitRecords(std::vector<cluster::Node> both, Unit gone, Unit come);

  Parts parts_;
  bool busy_ = false;
  base::Event freed_;
};

}  // namespace orchestrator
