#pragma once

// Keeps applications apart that use one middleware name, such as "auth", for different steps. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

// If several workloads define a middleware differently, each definition gets the name
// NAME@WORKLOAD. A router uses that of its own workload, or else one of its own project or stack.
// The routers of others keep the plain name, which means the oldest definition, or, if one of them
// guards access, 503. `definers` is the result of definingContainers(). The routes that are changed
// are first saved in Served::labeled.
void separateMiddlewares(AllServed& all, const std::vector<const AllServed::value_type*>& definers);

// Names a workload that would get that 503 because of `routes`, or returns an empty string. The
// workloads for which `isOwn` is true are left out. `ownServers` has the names of the containers
// that come with `routes`.
std::string whyGuardIsAmbiguous(const labels::Routes& routes, const AllServed& all,
                                const std::function<bool(const std::string& workload)>& isOwn,
                                const std::set<std::string>& ownServers);

}  // namespace ingress
