#pragma once

// Calls that create a container, and the one that asks where it would go: read from a client, and
// answered with what came of it.

#include "ingress/balancer.h"
#include "ingress/policy/gate.h"
#include "overlay/host_networks.h"
#include "proxy/api/api_context.h"
#include "proxy/api/compose_client.h"
#include "workloads/orchestrator/create/container_create.h"
#include "workloads/orchestrator/create/create_order.h"
#include "workloads/orchestrator/create/local_create.h"
#include "workloads/services/store/service_access.h"

namespace proxy {

class CreateCalls {
 public:
  // All must outlive it. Bodies of requests may have `maxBody` bytes. `balances`: labels::Defaults.
  // `services`: who drives them may have tasks made here.
  struct Parts : ApiContext {
    orchestrator::ContainerCreate& creation;
    orchestrator::LocalCreate& here;
    const services::ServiceDirectory& services;
    const services::ServiceAccess& access;
    const ingress::Balancer& balancer;
    bool balances;
    CancelledStops& stops;
    bool hasOverlayNetworks;
    const overlay::NetworkDirectory& networks;
    const overlay::HostNetworks& hostNetworks;
    policy::Gate& policyGate;
  };
  explicit CreateCalls(Parts parts) : parts_(parts) {}

  // POST /containers/create
  base::Task<> create(Exchange& exchange, RouteMatch match);
  // The same on a host that is in no cluster.
  base::Task<> createOnHost(Exchange& exchange, RouteMatch match);
  // The same by a node that has placed it here. Refused, with a header that names the filter, if
  // it cannot be here after all; the other node then tries the next candidate.
  base::Task<> createHere(Exchange& exchange, RouteMatch match);
  // POST /drover/placement, with a create request as its body.
  base::Task<> explain(Exchange& exchange, RouteMatch match);

  // Checks a new container against the cluster, and adds the warnings to its order. Throws
  // base::ApiError.
  base::Task<> admit(orchestrator::CreateOrder& order, bool isAdmin);
  bool balances() const { return parts_.balances; }

 private:
  void checkRoutes(orchestrator::CreateOrder& order) const;
  base::Task<> place(Exchange& exchange, RouteMatch match);
  bool isOfFormerDriver(const base::Head& request) const;
  base::Task<orchestrator::CreateOrder> read(Exchange& exchange, RouteMatch match);

  Parts parts_;
};

}  // namespace proxy
