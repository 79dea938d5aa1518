#pragma once

// The places of servers in HAProxy's configuration. A backend has more of them than it needs, so
// that containers come and go by commands, without a reload. Pure.

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ingress/haproxy/layout.h"
#include "ingress/routing/balance_plan.h"

namespace ingress {

// Of one backend: who is in which place; nobody where the container's id is empty.
using Slots = std::vector<Server>;
using AllSlots = std::map<std::string, Slots>;  // by the backend's name

// Returns the slots of all backends, in which each server keeps the slot that it had. Returns
// nothing if the layout has no backend with enough slots for one of the routes.
std::optional<AllSlots> placeServers(const std::vector<Route>& routes, const Layout& layout,
                                     const AllSlots& before);

// The name of a place in the configuration: "s1" for the first.
std::string slotName(size_t place);

// HAProxy's commands that make `now` of what is there, which has the same places. `before` is that;
// nullptr if it is not known.
std::vector<std::string> slotCommands(const AllSlots* before, const AllSlots& now);

}  // namespace ingress
