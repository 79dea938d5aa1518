#pragma once

// A port on a loopback address is reachable only on one host, so its service is pinned to a node.
// Pure.

#include <string>

#include "workloads/apps/model/json_edit.h"

namespace apps {

// Returns whether the service has one replica and a loopback port, and says nothing about its node.
bool needsLoopbackPin(const JsonEdit& spec);

// Returns the ID of the node that is the spec's only constraint, or an empty string.
std::string pinnedNodeOf(const JsonEdit& spec);
void pinToNode(JsonEdit& spec, const std::string& node);

// Returns whether the service has a loopback port, one replica, and a constraint on one node's ID.
bool hasLoopbackPin(JsonEdit spec);

}  // namespace apps
