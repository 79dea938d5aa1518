#pragma once

// This node's view of who leads the cluster, whether it has a quorum, and whether all nodes have
// published their records.
//
// The leader is the live node with the lowest ID. Each side of a network partition has one, so
// work that must not happen twice also needs a quorum and a claim. Services have a leader of their
// own, which a quorum elects for a term and which stays when a node with a lower ID returns.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "cluster/catalog/record_feed.h"
#include "cluster/nodes.h"

namespace catalog {

// Returns nothing if no node is up.
std::optional<cluster::Node> leaderOf(const cluster::Nodes& nodes);

// Returns false if half of the nodes of the whole cluster or more are down.
bool hasQuorum(const cluster::Nodes& nodes);

class Leadership {
 public:
  // `loop` and `nodes` must outlive it, and the feed must be closed before it is destroyed.
  Leadership(base::Loop& loop, const cluster::Nodes& nodes, RecordFeed& feed);

  // False outside of a cluster.
  bool isLeader() const;
  bool hasQuorum() const { return catalog::hasQuorum(nodes_); }
  // Returns whether a node is down or suspect.
  bool isDegraded() const;

  bool isServiceLeader() const { return isServiceLeader_; }
  // For services::ServiceController, which holds the election.
  void setServiceLeader(bool isLeader);

  // Returns whether every node has published its records, or `deadline` has passed. `hasReported`
  // replaces the test for one node.
  bool isSynced(base::Time deadline,
                const std::function<bool(const cluster::Node&)>& hasReported = nullptr) const;
  // When this node last entered a cluster.
  base::Time enteredAt() const { return enteredAt_; }

  // Calls `listener` after a node has joined or left, or has changed its name, status, availability
  // or labels, or has finished publishing its records, and after setServiceLeader(). Changes of a
  // node's load do not count.
  void onChange(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

 private:
  void compareNodes();
  void notify() const;

  base::Loop& loop_;
  const cluster::Nodes& nodes_;
  bool isServiceLeader_ = false;
  base::Time enteredAt_, compareAt_;
  bool isComparePending_ = false;
  std::string fingerprint_;  // of everything that onChange() reports
  std::vector<std::function<void()>> listeners_;
  base::Timer timer_;
};

}  // namespace catalog
