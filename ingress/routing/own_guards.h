#pragma once

// A container can have several routes for one request, such as one with drover's labels and one
// with Traefik's. Whichever gets the request must apply the access control of both. Pure.

#include <set>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ingress/routing/balance_plan.h"

namespace ingress {

// For the name of each router, the routers that are defined beside it.
using Siblings = std::unordered_map<std::string_view, std::set<std::string_view>>;

// Returns the siblings in the containers with drover's labels, of definingContainers().
Siblings siblingsOf(const std::vector<const AllServed::value_type*>& containers);

// Adds to each route the guards of the sibling that would otherwise get its requests. If that is
// true of only some requests, a route for this part is inserted before it, without an ID.
void shareGuards(std::vector<Route>& routes, const Siblings& siblings);

}  // namespace ingress
