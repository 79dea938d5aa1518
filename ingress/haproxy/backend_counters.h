#pragma once

// Reads HAProxy's response to "show stat", in which backends have the names of a layout. Pure.

#include <map>
#include <string>
#include <string_view>

#include "ingress/haproxy/layout.h"
#include "ingress/haproxy/server_slots.h"
#include "ingress/routing/route_status.h"

namespace ingress {

// Returns the cumulative counters of each backend, and its current sessions as "scur".
std::map<std::string, BackendCounters> parseBackendCounters(std::string_view listed);

// Returns the header and the backends' rows as if each route had a backend of its own: under the
// route's ID, and without what the backend counted for earlier routes.
std::string countersByRoute(std::string_view listed, const Layout& layout);

// Returns the servers that HAProxy's health checks have taken out.
FailedChecks parseFailedChecks(std::string_view listed, const Layout& layout,
                               const AllSlots& slots);

}  // namespace ingress
