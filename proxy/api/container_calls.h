#pragma once

// Calls about one container that are not merely passed on to the node that has it.

#include <string>

#include "ingress/health/observations.h"
#include "ingress/health/observer.h"
#include "labels/policy.h"
#include "overlay/model/network_directory.h"
#include "proxy/api/api_context.h"
#include "proxy/api/global_calls.h"
#include "proxy/api/object_calls.h"
#include "storage/views.h"
#include "workloads/orchestrator/move/successors.h"
#include "workloads/orchestrator/names/name_claims.h"
#include "workloads/scheduler/scheduler.h"

namespace proxy {

class ContainerCalls {
 public:
  // What it is made of; all must outlive it.
  struct Parts : ApiContext {
    const overlay::NetworkDirectory& networks;
    const health::Observations& observations;
    const health::Observer& observer;
    const orchestrator::Successors& successors;
    orchestrator::NameClaims& names;
    scheduler::Scheduler& scheduler;
    ObjectCalls& objects;
    GlobalCalls& globals;
    RolloutCalls& rollouts;
    bool hasSharedPorts;  // published ports answer on every node
    const storage::Site& storage;
  };
  explicit ContainerCalls(Parts parts) : parts_(parts) {}

  // GET /containers/{id}/json
  base::Task<> inspect(Exchange& exchange, RouteMatch match);
  // DELETE /containers/{id}: with its copies, or with the volumes that are to go.
  base::Task<> remove(Exchange& exchange, RouteMatch match);
  // PUT /containers/{id}/archive
  base::Task<> upload(Exchange& exchange, RouteMatch match);
  // POST /commit: what a container was asked for is not asked for by its image.
  base::Task<> commit(Exchange& exchange, RouteMatch match);

  // Adds the results of the nodes' health checks, and restarts on earlier nodes, to an inspection.
  base::Task<std::string> withClusterState(std::string inspection) const;

 private:
  base::Task<> inspectOn(Exchange& exchange, cluster::Node node);
  base::Task<> removeWith(labels::VolumeCleanup cleanup, Exchange& exchange, RouteMatch match,
                          const cluster::Node& node);
  base::Task<> commitNamed(Exchange& exchange, std::string container);

  Parts parts_;
};

}  // namespace proxy
