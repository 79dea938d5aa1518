#pragma once

// Moves containers when nodes are loaded unevenly; workloads/scheduler/rebalance.h decides which.
// Containers labeled io.drover.rebalance=true move automatically, and others only on request. The
// leader makes all moves, one at a time. Any node can plan a dry run.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/json.h"
#include "clients/api/placement.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "cluster/causality.h"
#include "cluster/records.h"
#include "workloads/orchestrator/move/container_move.h"
#include "workloads/orchestrator/move/rebalance_selection.h"
#include "workloads/orchestrator/move/relocation.h"
#include "workloads/scheduler/rebalance.h"
#include "workloads/scheduler/scheduler.h"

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

  // Where the leader accepts a selection.
  static constexpr const char* leaderRoute = "/drover/v1/rebalance/selected";

  // Has the leader move containers until the load is even. The response lists the moves.
  // `upstream`, which must outlive the task, is set to the leader's name for error messages.
  base::Task<base::HttpReply> run(RebalanceSelection selection, std::string& upstream);
  // Does the same on the leader, and returns the body of the response.
  base::Task<std::string> runHere(RebalanceSelection selection);
  // Returns the JSON of a dry run, which assumes that each move succeeds.
  base::Task<api::RebalancePlan> plan(RebalanceSelection selection);

 private:
  using Moved = Relocation::Moved;

  // A movable with what it borrows.
  struct Candidates {
    std::vector<std::unique_ptr<labels::Policy>> policies;
    std::vector<scheduler::Movable> movables;
  };

  // The state of one rebalance or dry run.
  struct Round {
    RebalanceSelection selection;
    std::set<std::string> stay = {};            // containers that are no longer considered
    std::vector<scheduler::Move> assumed = {};  // the moves that a dry run has planned
  };

  base::Task<> reconcile();
  base::Task<> settle();
  base::Task<std::vector<Moved>> evenOut(RebalanceSelection selection, bool isRequested);
  base::Task<std::optional<scheduler::Move>> nextMove(Round& round);
  Candidates candidates(const Round& round) const;
  std::vector<api::PinnedContainer> pinned(const RebalanceSelection& selection) const;
  std::optional<cluster::Node> nodeOf(const std::string& id) const;
  base::Task<bool> isWell(std::string container);

  Parts parts_;
  base::milliseconds every_;
  std::map<std::string, base::Time> failedUntil_;  // by container
  catalog::Controller controller_, settling_;
};

}  // namespace orchestrator
