#pragma once

// Moves containers when nodes are loaded unevenly (scheduler/rebalance.h says which): by itself
// those with io.drover.rebalance=true, and on demand all that have nothing to lose. The living
// member with the least id drives all moves, one after the other, so never two of one service at
// once.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "catalog/container_index.h"
#include "catalog/controller.h"
#include "catalog/locator.h"
#include "catalog/node_client.h"
#include "cluster/causality.h"
#include "cluster/records.h"
#include "orchestrator/move/container_move.h"
#include "orchestrator/move/relocation.h"
#include "scheduler/rebalance.h"
#include "scheduler/scheduler.h"

namespace orchestrator {

class Rebalancing {
 public:
  // What it is made of; all must outlive it.
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    cluster::Causality& causality;
    const catalog::ContainerIndex& index;
    const catalog::Locator& locator;
    scheduler::Scheduler& scheduler;
    ContainerMove& moves;
    Relocation& relocation;
  };
  // `every`: how often it looks by itself; zero: never. What interrupted moves have left is settled
  // either way.
  Rebalancing(Parts parts, base::milliseconds every);

  // Moves until nothing is left to even, here or by way of the node that drives; the reply, of
  // JSON, says what was moved and why. `upstream`, which must outlive the task, is set to that
  // node's name for messages.
  base::Task<base::HttpReply> run(std::string& upstream);
  // The same as another node passes it on to us, who drive: the answer's body.
  base::Task<std::string> runAll();

 private:
  using Moved = Relocation::Moved;

  // A movable with what it borrows.
  struct Candidates {
    std::vector<std::unique_ptr<labels::Policy>> policies;
    std::vector<scheduler::Movable> movables;
  };

  base::Task<> reconcile();
  base::Task<std::vector<Moved>> evenOut(scheduler::Movers movers);
  base::Task<std::optional<Moved>> moveOne(scheduler::Movers movers);
  Candidates candidates(scheduler::Movers movers, const std::set<std::string>& stay) const;
  base::Task<bool> isWell(std::string container);

  Parts parts_;
  base::milliseconds every_;
  std::map<std::string, base::Time> failedUntil_;  // by container
  catalog::Controller controller_;
};

}  // namespace orchestrator
