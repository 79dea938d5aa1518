#pragma once

// Refuses a service whose routes would take a site down.

#include "ingress/balancer.h"
#include "workloads/services/spec/service.h"
#include "workloads/services/spec/spec.h"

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

// Returns the routes that the service's tasks ask for, which are none if it has no tasks.
labels::Routes servedRoutesOf(const ServiceSpec& spec);

// Warns of a route that competes with one of another service of the spec's stack, which may be the
// next to change, and of a middleware that would break the route of another application.
std::vector<std::string> routeConflictWarnings(const ServiceSpec& spec,
                                               const ingress::Balancer& balancer);

}  // namespace services
