#pragma once

// GET /drover/why: gathers the state that diagnosis/ explains for a container, a service or a URL.

#include "ingress/balancer.h"
#include "operations/diagnosis/explanation.h"
#include "operations/diagnosis/url_steps.h"
#include "proxy/api/api_context.h"
#include "proxy/api/container_calls.h"
#include "workloads/orchestrator/create/placement_log.h"
#include "workloads/services/leader/task_runner.h"

namespace proxy {

class WhyCalls {
 public:
  // All must outlive it.
  struct Parts : ApiContext {
    scheduler::Scheduler& scheduler;
    const orchestrator::PlacementLog& placements;
    const services::ServiceDirectory& services;
    const services::TaskRunner& tasks;
    const ingress::Balancer& balancer;
    const ContainerCalls& containers;
  };
  explicit WhyCalls(Parts parts) : parts_(parts) {}

  // GET /drover/why?target=
  base::Task<> explain(Exchange& exchange, RouteMatch match);

 private:
  using Explanation = diagnosis::Explanation;

  // These leave out what `role` may not read.
  base::Task<Explanation> explainContainer(std::string id, catalog::Role role);
  base::Task<Explanation> explainService(std::string id, catalog::Role role);
  base::Task<Explanation> explainUrl(diagnosis::Url url, catalog::Role role);
  base::Task<Explanation> explainPublisher(uint16_t port, catalog::Role role);
  base::Task<catalog::Role> roleForContainer(std::string id, catalog::Role role);
  base::Task<> probeBackends(ingress::Route route, diagnosis::Finding& step);
  base::Task<std::string> placementReason(cluster::Node node, std::string id);

  Parts parts_;
};

}  // namespace proxy
