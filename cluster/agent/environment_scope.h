#pragma once

// The state of an EnvironmentView, which has two modes. While the cluster has no environments, it
// passes everything through. Once the cluster is divided, it keeps the set of nodes that serve this
// node's environment, and changes that set only together with what it tells the scoped listener.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/agent/environment_view.h"
#include "cluster/environment_keys.h"

namespace cluster {

struct EnvironmentView::Scope {
  Scope(base::Loop& loop, base::Log& log, Agent& agent, AgentListener& whole, AgentListener& scoped)
      : log(log), agent(agent), whole(whole), scoped(scoped), settled(loop), retry(loop) {}

  bool contains(const NodeId& node) const { return !isDivided || members.contains(node); }
  // Returns whether the scoped listener receives the node's records.
  bool feeds(const NodeId& node) const { return isInside && contains(node); }
  bool isOutside() const { return agent.clustered() && !isInside; }
  bool hides(std::string_view key) const {
    return isOutside() || (prefix.empty() && needsAccessControl(key));
  }
  void requireVisible(std::string_view key) const;

  void catchUp() {
    if (isDivided && agent.revision() != checkedRevision) update();
  }
  void update();
  void reset();
  void updateOnce();
  std::string wantedId() const;
  std::set<NodeId> knownNodes() const;
  void findMembers();
  void leaveEnvironment();
  void enterEnvironment();
  void publishId();
  void replay(const NodeId& owner, bool isErased);

  base::Log& log;
  Agent& agent;
  AgentListener& whole;
  AgentListener& scoped;
  std::optional<Endpoint> listen;  // while the agent is in a cluster
  std::string id{defaultEnvironment}, prefix;
  bool isInside = false;  // the scoped listener has entered
  bool isDivided = false;
  std::set<NodeId> members;  // while it is divided; this node is always one
  uint64_t checkedRevision = 0, changes = 0;
  bool isUpdating = false, isStale = false, waitsToRetry = false;
  // The agent's state is ahead of its callbacks. For the nodes that were replayed in this turn of
  // the loop, this is the version up to which the listener has heard of changes.
  std::map<NodeId, uint64_t> replayed;
  base::Timer settled, retry;
};

}  // namespace cluster
