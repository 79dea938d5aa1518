#pragma once

// Keeps applications apart that use one route name for different requests. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

// If several workloads define a router of one name with different rules or entrypoints, each
// definition gets the name NAME@HOST, and so do the service and the middleware that come with it.
// Otherwise one definition would win, and its requests would also reach the other containers. A
// later call undoes the renaming once the conflict is gone. It also calls separateMemberNames() and
// separateMiddlewares().
void separateRouteNames(AllServed& all);

}  // namespace ingress
