#pragma once

// Finds routers that ask for the same requests. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

using IsOwnWorkload = std::function<bool(const std::string& workload)>;

// Returns why a router in `routes` and another one cannot both get their requests, or an empty
// string. The workloads for which `isOwn` is true are left out. With `isShared`, it looks for a
// router of the same name instead, whose containers would share the requests.
std::string rivalOf(const labels::Routes& routes, const AllServed& all,
                    const std::vector<Entry>& entries, const IsOwnWorkload& isOwn,
                    bool isShared = false);

// Sets Route::shadowedBy of each route whose requests all go to earlier ones, and adds the
// conflicts.
void markShadowedRoutes(BalancePlan& plan);

}  // namespace ingress
