#pragma once

// Finds routers that ask for the same requests. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

// Returns why another router already gets the requests of one in `routes`, or an empty string. The
// workloads for which `isOwn` is true are left out. With `isShared`, it looks for a router of the
// same name instead, whose containers would share the requests.
std::string rivalOf(const labels::Routes& routes, const AllServed& all,
                    const std::function<bool(const std::string& workload)>& isOwn,
                    bool isShared = false);

}  // namespace ingress
