#pragma once

// Compares the routes of a stack's services with each other, and with those of the running stack;
// and the routes of a Compose container with those of its successor.

#include "ingress/balancer.h"
#include "workloads/apps/model/specs.h"

namespace apps {

// Returns one message, which ends with the way out, for each route that the change would keep from
// its requests. If another proxy has one of the load balancer's ports, or gets it, only the routes
// that are being served count. If the stack gives such a port up, all routes of the cluster do.
std::vector<std::string> routesLostInChange(const StackSpecs& live, const StackSpecs& wanted,
                                            const ingress::Balancer& balancer);

// Returns what a served route of this container would lose if a container with `spec` took its
// place, or an empty string. The definitions of `replicas`, which are IDs, will go too.
std::string routeLostBySuccessor(const std::string& container, const docker::CreateRequest& spec,
                                 const std::vector<std::string>& replicas,
                                 const ingress::Balancer& balancer);

}  // namespace apps
