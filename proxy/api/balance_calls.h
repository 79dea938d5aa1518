#pragma once

// Clones of containers, which take requests once the load balancer gives them a weight.

#include "cluster/catalog/object_store.h"
#include "ingress/module.h"
#include "proxy/api/api_context.h"
#include "workloads/orchestrator/create/container_create.h"

#include "workloads/services/store/service_access.h"
namespace proxy {

class BalanceCalls {
 public:
  struct Parts : ApiContext {
    catalog::ObjectStore& store;
    orchestrator::ContainerCreate& creation;
    ingress::Module& ingress;
    const services::ServiceAccess& access;
  };
  // All must outlive it.
  explicit BalanceCalls(Parts parts) : parts_(parts) {}

  // POST /containers/{id}/clone?name=NAME, with changes
  // (workloads/orchestrator/create/container_clone.h). Answers as a create does.
  base::Task<> clone(Exchange& exchange, RouteMatch match);

 private:
  base::Task<orchestrator::CreateOrder> memberOrder(std::string inspection, std::string query,
                                                    std::string changes) const;

  Parts parts_;
};

}  // namespace proxy
