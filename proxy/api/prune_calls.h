#pragma once

// Prunes containers and volumes. If an admin asks, nothing is locked, and no service needs an
// unused object, the engines do it. Otherwise droverd lists and removes the objects itself
// (proxy/merge/prune_plan.h).

#include "proxy/api/all_nodes.h"
#include "proxy/api/api_context.h"
#include "proxy/merge/prune_plan.h"
#include "workloads/services/store/service_directory.h"

namespace proxy {

class PruneCalls {
 public:
  // All must outlive it.
  struct Parts : ApiContext {
    AllNodes& all;
    const services::ServiceDirectory& services;
  };
  explicit PruneCalls(Parts parts) : parts_(parts) {}

  base::Task<> containers(Exchange& exchange, RouteMatch match);
  base::Task<> volumes(Exchange& exchange, RouteMatch match);

 private:
  std::set<std::string> tasksThatNeedContainers() const;
  std::set<std::string> volumesOfServices() const;
  base::Task<> pruneUnlocked(Exchange& exchange, RouteMatch match, std::string_view kind);
  base::Task<> pruneNode(const Exchange& exchange, cluster::Node node, std::string_view kind,
                         const PruneRules& rules, std::vector<Prunable>& removed);

  Parts parts_;
};

}  // namespace proxy
