#pragma once

// Calls that create a container, and the one that asks where it would go: read from a client, and
// answered with what came of it.

#include <cstddef>

#include "base/loop.h"
#include "base/task.h"
#include "docker/local_engine.h"
#include "ingress/balancer.h"
#include "orchestrator/create/container_create.h"
#include "orchestrator/create/create_order.h"
#include "orchestrator/create/local_create.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"
#include "services/store/service_directory.h"

namespace proxy {

class CreateCalls {
 public:
  // All must outlive it. Bodies of requests may have `maxBody` bytes. `balances`: labels::Defaults.
  // `services`: who drives them may have tasks made here.
  CreateCalls(base::Loop& loop, docker::LocalEngine& local, orchestrator::ContainerCreate& creation,
              orchestrator::LocalCreate& here, const services::ServiceDirectory& services,
              const ingress::Balancer& balancer, size_t maxBody, bool balances)
      : loop_(loop),
        local_(local),
        creation_(creation),
        here_(here),
        services_(services),
        balancer_(balancer),
        maxBody_(maxBody),
        balances_(balances) {}

  // POST /containers/create
  base::Task<> create(Exchange& exchange, RouteMatch match);
  // The same by a node that has placed it here. Refused, with a header that names the filter, if
  // it cannot be here after all; the other node then tries the next candidate.
  base::Task<> createHere(Exchange& exchange, RouteMatch match);
  // POST /drover/placement, with a create request as its body.
  base::Task<> explain(Exchange& exchange, RouteMatch match);

 private:
  bool isOfFormerDriver(const base::Head& request) const;
  base::Task<orchestrator::CreateOrder> read(Exchange& exchange, RouteMatch match);

  base::Loop& loop_;
  docker::LocalEngine& local_;
  orchestrator::ContainerCreate& creation_;
  orchestrator::LocalCreate& here_;
  const services::ServiceDirectory& services_;
  const ingress::Balancer& balancer_;
  size_t maxBody_;
  bool balances_;
};

}  // namespace proxy
