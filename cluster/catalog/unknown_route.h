#pragma once

// Recognizes the response of a node whose release does not have a route yet.

#include <string_view>

#include "cluster/catalog/node_client.h"

namespace catalog {

// The error with which the gate (proxy/http/gate.h) refuses such a route. Earlier releases send the
// same text, so it must not change.
constexpr std::string_view unknownRouteMessage =
    "this endpoint is not available between cluster nodes";

inline bool isUnknownRoute(const NodeReply& reply) {
  return reply.status == 403 && reply.why().ends_with(unknownRouteMessage);
}

}  // namespace catalog
