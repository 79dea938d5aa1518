#pragma once

// A container can have routes in several dialects. The password and the address list in drover's
// labels must also hold where one of its other routes gets the same requests. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

// Adds those guards to the other routers of one container, for the requests that they share. A
// route that lies within another one also gets the guards of that one.
void extendOwnGuards(labels::Routes& routes);

// Returns whether the route has received all guards of `own`, and a client can pass them.
bool carriesGuardsOf(const Route& route, const labels::Router& own);

}  // namespace ingress
