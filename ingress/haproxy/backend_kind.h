#pragma once

// The part of HAProxy's configuration that a route needs in its backend: middlewares, cookies,
// checks and timeouts. It has neither the route's rule nor its servers, so that all routes with the
// same options have the same kind. Pure.

#include <string>
#include <vector>

#include "ingress/routing/balance_plan.h"

namespace ingress {

struct BackendKind {
  std::string lines;          // of the backend's section
  std::string serverOptions;  // the end of each server's line
  std::string userLists;      // sections to which `lines` refer, each followed by an empty line
  bool isGuard = false;       // it listens on a socket, so there can be only one of its kind
  auto operator<=>(const BackendKind&) const = default;
};

struct RouteBackend {
  BackendKind kind;
  // Values that the backend reads from the route's row in the routing table (route_tables.h).
  std::vector<std::string> parameters;
};

// Returns whether HAProxy needs a backend for the route.
bool needsBackend(const Route& route);

// A route with a problem gets the plainest kind, where it has no servers. `cookieKey` is the same
// on all nodes.
RouteBackend backendOf(const Route& route, const std::string& cookieKey);

}  // namespace ingress
