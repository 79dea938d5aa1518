#pragma once

// A route without a port follows the lowest exposed one. A Compose container exposes its `expose`
// and all of its `ports`, but a task only the ports that it publishes on its own node. Pure.

#include <optional>
#include <string>

#include "labels/route_move.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {

// `container` is the spec of the Compose container that the service replaces, and `image` the
// inspection of its image.
std::optional<labels::RouteMove> routeMoveFromContainer(const JsonEdit& service,
                                                        const std::string& container,
                                                        const JsonEdit& image);

// Returns the route that a port on the task's node takes from the port that Compose would give it.
// `expose` is that key of the Compose service.
std::optional<labels::RouteMove> routeMoveToNodePort(const JsonEdit& service, const Json& expose);

// Returns the route that a change of the ports on the task's node moves.
std::optional<labels::RouteMove> routeMoveByUpdate(const JsonEdit& running, const JsonEdit& wanted);

// For the moves of the last two functions, which do not know the image's ports.
std::string routeMoveWarning(const labels::RouteMove& move);

}  // namespace apps
