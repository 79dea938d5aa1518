#pragma once

// Keeps the routes of previews away from the requests and secrets of other applications. Pure.

#include "ingress/routing/balance_plan.h"

namespace ingress {

// Removes each router of a preview whose host its deploy has not accepted, or whose host an
// application that is no preview has taken since.
//
// A middleware that a preview's container uses and does not define is that of another service of
// the preview, or else that of another application. If the latter adds to requests, the route is
// rejected, because the preview would receive what is added, such as a token.
void isolatePreviews(AllServed& all);

}  // namespace ingress
