#pragma once

// Finds the servers of a forward authentication. Internal to balance_plan.h. Pure.

#include <vector>

#include "ingress/routing/route_definitions.h"
#include "ingress/routing/route_servers.h"

namespace ingress {

// Returns the route to the containers that `definer` knows by the step's host name, or else to
// those that serve that host. For a protected route they must be protected, belong together with
// `definer` or have that name as their service's, because a member can rename any other container.
Route guardOf(const labels::Step& step, const Served& definer, bool isProtected,
              const AllServed& all, const std::vector<const labels::Router*>& routers,
              const Definitions<labels::Router>& definitions, const Services& services,
              const Members& members);

}  // namespace ingress
