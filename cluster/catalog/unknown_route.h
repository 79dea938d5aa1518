#pragma once

// Recognizes the response of a node whose release does not have a route yet.

#include "cluster/catalog/node_client.h"

namespace catalog {

// The gate (proxy/http/gate.h) refuses such a route with status 403.
inline bool isUnknownRoute(const NodeReply& reply) {
  return reply.status == 403 && reply.why().ends_with("is not available between cluster nodes");
}

}  // namespace catalog
