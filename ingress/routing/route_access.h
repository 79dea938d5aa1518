#pragma once

// Keeps the route labels of members away from protected containers. A route can exist before its
// backend and can name it in many ways, so the plan is checked rather than the request. Pure.
//
// Being protected does not show who wrote a container's labels: a member's container becomes
// protected when an admin mounts its volume. Only an admin can have written those of a privileged
// container, which is one whose own configuration fails the allow-list.

#include <string>
#include <vector>

#include "ingress/routing/route_servers.h"

namespace ingress {

// Returns whether the labels of `from` may send requests to `to`: if `to` is not protected, if
// `from` is privileged, or if both belong to one service, project or stack.
bool mayRouteTo(const Served& from, const Served& to);
std::string whyNoRouteTo(const Served& from, const Served& to);

// Removes the backends that the definers of the route's router and service may not send requests
// to, unless a backend asks for the same definitions. Returns why, or an empty string.
std::string removeForbidden(const labels::Router& router, const Served& routerDefiner,
                            const labels::RoutedService& service, const Served& serviceDefiner,
                            std::vector<Member>& backends);

// Removes the members that have joined the service of a protected container from outside its
// project. Returns why, or an empty string.
std::string removeIntruders(std::vector<Member>& members);

}  // namespace ingress
