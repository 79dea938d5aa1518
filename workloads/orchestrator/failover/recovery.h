#pragma once

// What follows when a container is unhealthy, be it by Docker's healthcheck or by that of nodes,
// and its labels ask for something (io.drover.health.action): it is started anew, or another one
// takes its place on another node.
//
// One of a service at a time, until it is well again or has failed: what makes all of them
// unhealthy is not mended by stopping all of them.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/backoff.h"
#include "base/status.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "cluster/records.h"
#include "workloads/orchestrator/move/relocation.h"

namespace orchestrator {

class Recovery {
 public:
  // What it is made of; all must outlive it.
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    cluster::Records& records;
    const catalog::ContainerIndex& index;
    const catalog::Locator& locator;
    Relocation& relocation;
  };
  explicit Recovery(Parts parts);

 private:
  using Entry = catalog::ContainerIndex::Entry;
  void reconcile();
  void consider(const Entry& container);
  size_t healthyOf(const std::string& service) const;
  base::Task<> recover(std::string container, std::string service, bool isToMove);
  base::Task<base::Status> restart(const std::string& container);
  base::Task<> awaitOutcome(const std::string& container);
  // A line in the log, and an event on every node; see catalog::RecoveryStep.
  void tell(const std::string& container, std::string action, std::string reason);
  base::Task<> retractLater(std::string key);

  Parts parts_;
  uint64_t steps_ = 0;                         // that were told
  std::set<std::string> heldBack_;             // containers that were told to wait for a quorum
  std::set<std::string> busy_;                 // services
  std::map<std::string, base::Backoff> past_;  // by name, because a container may get another ID
  catalog::Controller controller_;
};

}  // namespace orchestrator
