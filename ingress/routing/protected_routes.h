#pragma once

// The last check of routes that a protected container defines or serves. It sees the definitions
// and backends that a route really has, however its labels led to them. Internal to balance_plan.h.
// Pure.

#include <vector>

#include "ingress/routing/route_definitions.h"
#include "ingress/routing/route_servers.h"

namespace ingress {

// Sets Route::isProtected, and the problem of such a route if it uses a member's middleware.
// `definer` is that of its router. Adds to the plan's warnings and trusted services.
void checkProtectedRoute(const Served& definer, const std::vector<Member>& backends,
                         const Services& services,
                         const Definitions<labels::Middleware>& middlewares, Route& route,
                         BalancePlan& plan);

// Removes the entrypoints of protected routes from members' TCP and UDP routes that name no host,
// because those would get every connection.
void reserveProtectedEntries(const Definitions<labels::Router>& routers,
                             std::vector<Route>& routes);

}  // namespace ingress
