#pragma once

// Calls about the cluster as one big Docker: what it is, what it has, and what happens in it.

#include <vector>

#include "cluster/agent/agent.h"
#include "cluster/catalog/api_versions.h"
#include "cluster/catalog/merge.h"
#include "cluster/catalog/object_index.h"
#include "ingress/health/health_events.h"
#include "overlay/host_networks.h"
#include "overlay/model/network_directory.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/api_context.h"
#include "proxy/api/swarm_api.h"
#include "proxy/merge/merge_info.h"
#include "workloads/orchestrator/move/rebalancing.h"
#include "workloads/services/store/service_events.h"

namespace proxy {

class SystemCalls {
 public:
  // What it is made of; all must outlive it.
  struct Parts : ApiContext {
    cluster::Agent& agent;
    catalog::ObjectIndex& objects;
    const overlay::NetworkDirectory& networks;
    const overlay::HostNetworks& hostNetworks;
    health::HealthEvents& healthEvents;
    services::ServiceEvents& serviceEvents;
    orchestrator::Rebalancing& rebalancing;
    const std::vector<std::function<std::vector<std::string>()>>& warnings;
    SwarmApi& swarm;
    AllNodes& all;
    catalog::ApiVersions& apiVersions;
  };
  explicit SystemCalls(Parts parts);

  // GET and HEAD /_ping
  base::Task<> ping(Exchange& exchange, RouteMatch match);
  // GET /info
  base::Task<> info(Exchange& exchange, RouteMatch match);
  // GET /version
  base::Task<> version(Exchange& exchange, RouteMatch match);
  // GET /events
  base::Task<> events(Exchange& exchange, RouteMatch match);
  // GET /events of this host's engine, outside a cluster or for another node
  base::Task<> hostEvents(Exchange& exchange, RouteMatch match);
  // GET /system/df
  base::Task<> diskUsage(Exchange& exchange, RouteMatch match);
  // POST /build/prune
  base::Task<> pruneBuilds(Exchange& exchange, RouteMatch match);
  // POST /drover/rebalance
  base::Task<> rebalance(Exchange& exchange, RouteMatch match);

 private:
  base::Task<> clusterEvents(Exchange& exchange, RouteMatch match);
  base::Task<> untilMembershipChanges(Exchange& exchange, base::Task<> stream);
  std::vector<NodeFacts> nodeFacts() const;
  ImageCounts imageCounts(const std::vector<catalog::NodeAnswer>& answers) const;

  Parts parts_;
  base::Event membershipChanged_;
};

}  // namespace proxy
