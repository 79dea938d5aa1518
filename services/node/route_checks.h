#pragma once

// Refuses a service whose routes would take a site down.

#include "ingress/balancer.h"
#include "services/spec/service.h"
#include "services/spec/spec.h"

namespace services {

// Throws base::ApiError if one of the spec's routes would take the requests of another application,
// or if an update of `stored` has io.drover.lb labels that the load balancer cannot serve. What
// `stored` has already does not block a change. `stored` is nullptr for a new service.
void refuseBrokenRoutes(const ServiceSpec& spec, const Service* stored,
                        const ingress::Balancer& balancer);

// Names a route whose requests the spec would begin to share with a workload that is not its own,
// or returns an empty string.
std::string newlySharedRoute(const ServiceSpec& spec, const Service* stored,
                             const std::function<bool(const std::string& workload)>& isOwn,
                             const ingress::Balancer& balancer);

}  // namespace services
