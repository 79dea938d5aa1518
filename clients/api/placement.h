#pragma once

// Where containers would go, and their moves.

#include "clients/api/common.h"

namespace api {

struct EligibleNode {
  Text nodeId, node, reason;
  void fields(Fields& f) { f("NodeID", nodeId)("Node", node)("Reason", reason); }
};

struct RejectedNode {
  Text nodeId, node, filter, reason;
  void fields(Fields& f) { f("NodeID", nodeId)("Node", node)("Filter", filter)("Reason", reason); }
};

struct Placement {
  std::vector<EligibleNode> candidates;
  std::vector<RejectedNode> rejected;
  Texts warnings;
  void fields(Fields& f) {
    f("Candidates", candidates)("Rejected", rejected)("Warnings", warnings);
  }
};

struct Move {
  Text name, id, from, to, reason;
  std::optional<Text> oldId = {};
  std::optional<bool> isLabeled = {};
  void fields(Fields& f) {
    f("Name", name)("Id", id)("OldId", oldId, "If it has moved.")("From", from)("To", to);
    f("Reason", reason)("Labeled", isLabeled, "In a plan: it has `io.drover.rebalance=true`.");
  }
};

struct FailoverPlan {
  std::vector<Move> containers;
  void fields(Fields& f) { f("Containers", containers, "`To` is empty for one that would stay."); }
};

struct PinnedContainer {
  Text name, id, node, reason;
  void fields(Fields& f) { f("Name", name)("Id", id)("Node", node)("Reason", reason); }
};

struct RebalancePlan {
  std::vector<Move> planned;
  std::vector<PinnedContainer> skipped;
  void fields(Fields& f) { f("Planned", planned)("Skipped", skipped); }
};

struct RebalanceResult {
  std::vector<Move> moved, failed;
  void fields(Fields& f) { f("Moved", moved)("Failed", failed); }
};

}  // namespace api
