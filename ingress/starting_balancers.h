#pragma once

// Tracks the nodes that have entered the cluster and whose HAProxy does not listen yet, so that
// external DNS does not send clients there.

#include <functional>
#include <set>

#include "cluster/catalog/context.h"

namespace ingress {

class StartingBalancers {
 public:
  // `context` must outlive it, and its feed be closed before this goes. `mustStart` returns whether
  // this node has entrypoints and no HAProxy that has run since before droverd's start.
  StartingBalancers(catalog::Context& context, std::function<bool()> mustStart);

  // Reports that this node's load balancer has applied the cluster's routes.
  void markStarted();
  bool contains(const cluster::NodeId& node) const { return starting_.contains(node); }
  void onChange(std::function<void()> listener) { changed_ = std::move(listener); }

 private:
  catalog::Context& context_;
  std::set<cluster::NodeId> starting_;
  std::function<void()> changed_ = [] {};
  bool isPublished_ = false;
};

}  // namespace ingress
