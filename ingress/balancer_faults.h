#pragma once

// Tells all nodes of a HAProxy that runs but cannot apply its configuration, as on a full disk.
// Its clients reach former tasks and bypass new passwords, whichever node judges the deploy.

#include <map>
#include <string>

#include "cluster/catalog/context.h"

namespace ingress {

class BalancerFaults {
 public:
  // `context` must outlive it, and its feed be closed before this goes.
  explicit BalancerFaults(catalog::Context& context);

  // Publishes this node's fault. An empty one withdraws it.
  void publish(const std::string& fault);
  // Returns the name and the fault of another node that is up, or an empty string.
  std::string ofOtherNode() const;

 private:
  catalog::Context& context_;
  std::map<cluster::NodeId, std::string> faults_;
  bool isPublished_ = false;
};

}  // namespace ingress
