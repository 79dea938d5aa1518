#pragma once

// What clients ask of the balancer: where requests go, and that they go over to a new version.

#include <string>

#include "base/task.h"
#include "catalog/locator.h"
#include "catalog/node_client.h"
#include "catalog/object_store.h"
#include "ingress/balancer.h"
#include "ingress/withdrawal.h"
#include "orchestrator/create/container_create.h"
#include "proxy/api/local_api.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"

namespace proxy {

class BalanceCalls {
 public:
  struct Parts {
    LocalApi& local;
    catalog::NodeClient nodeClient;
    catalog::Locator& locator;
    catalog::ObjectStore& store;
    orchestrator::ContainerCreate& creation;
    ingress::Withdrawal& withdrawal;
    const ingress::Balancer& balancer;
  };
  // All must outlive it.
  explicit BalanceCalls(Parts parts) : parts_(parts) {}

  // GET /drover/balance: which requests are sent to which containers, and why not.
  base::Task<> report(Exchange& exchange, RouteMatch match);
  // GET /drover/balance/weights
  base::Task<> weights(Exchange& exchange, RouteMatch match);
  // POST to the same, with changes (ingress/routing/weights.h). Answers when all nodes go by them.
  base::Task<> setWeights(Exchange& exchange, RouteMatch match);
  // POST /containers/{id}/clone?name=NAME, with changes (orchestrator/create/container_clone.h).
  // Answers as a create does.
  base::Task<> clone(Exchange& exchange, RouteMatch match);

 private:
  ingress::Weights present() const;
  base::Task<> changeWeights(std::string changes);

  Parts parts_;
};

}  // namespace proxy
