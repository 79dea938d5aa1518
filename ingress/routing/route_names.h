#pragma once

// Keeps applications apart that use one route name for different requests, or different names for
// the same requests. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

// If several workloads define a router of one name with different rules or entrypoints, each
// definition gets the name NAME@HOST, and so do the service and the middleware that come with it.
// Otherwise one definition would win, and its requests would also reach the other containers. A
// later call undoes the renaming once the conflict is gone.
void separateRouteNames(AllServed& all);

// Returns why another router already gets the requests of one in `routes`, or an empty string. The
// workloads for which `isOwn` is true are left out. With `isShared`, it looks for a router of the
// same name instead, whose containers would share the requests.
std::string rivalOf(const labels::Routes& routes, const AllServed& all,
                    const std::function<bool(const std::string& workload)>& isOwn,
                    bool isShared = false);

}  // namespace ingress
