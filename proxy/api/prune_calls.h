#pragma once

// Prunes containers, volumes and images. If an admin asks, nothing is locked, and neither a service
// nor storage needs an unused object, the engines do it. Otherwise droverd lists and removes the
// objects itself (proxy/merge/prune_plan.h).

#include "operations/cleanup/needed_images.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/api_context.h"
#include "proxy/merge/prune_plan.h"
#include "storage/worker/site.h"
#include "workloads/services/store/service_directory.h"

namespace proxy {

class PruneCalls {
 public:
  // All must outlive it.
  struct Parts : ApiContext {
    AllNodes& all;
    const services::ServiceDirectory& services;
    const cleanup::NeededImages& neededImages;
    const storage::Site& storage;
  };
  explicit PruneCalls(Parts parts) : parts_(parts) {}

  base::Task<> containers(Exchange& exchange, RouteMatch match);
  base::Task<> volumes(Exchange& exchange, RouteMatch match);
  base::Task<> images(Exchange& exchange, RouteMatch match);

 private:
  struct Query {
    PruneRules rules;
    std::vector<cluster::Node> nodes;  // that are up
  };
  struct PrunedImages {
    std::vector<std::string> entries;  // of ImagesDeleted
    uint64_t reclaimed = 0;
  };
  // Returns false if a node that is up has not published its records in time.
  base::Task<bool> awaitRecords() const;
  base::Task<cleanup::KeptCopies> confirmedCopies();
  Query readQuery(const Exchange& exchange, const RouteMatch& match, std::string_view kind) const;
  base::Task<> pruneImages(cluster::Node node, PruneRules rules, PrunedImages& pruned);
  std::set<std::string> tasksThatNeedContainers() const;
  std::set<std::string> volumesOfServices() const;
  base::Task<> pruneUnlocked(Exchange& exchange, RouteMatch match, std::string_view kind);
  base::Task<> pruneNode(const Exchange& exchange, cluster::Node node, std::string_view kind,
                         const PruneRules& rules, std::vector<Prunable>& removed);

  Parts parts_;
};

}  // namespace proxy
