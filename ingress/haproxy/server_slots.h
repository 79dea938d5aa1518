#pragma once

// The places of servers in HAProxy's configuration. A backend has more of them than it needs, so
// that containers come and go by commands, without a reload. Pure.

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "ingress/routing/balance_plan.h"

namespace ingress {

// Of one route: who is in which place; nobody where the container's id is empty.
using Slots = std::vector<Server>;
using AllSlots = std::map<std::string, Slots>;  // by the route's id

// Whoever has a place keeps it. There are twice as many as are needed when they do not suffice, and
// none in a route that is not served.
AllSlots placeServers(const std::vector<Route>& routes, const AllSlots& before);

// Whoever is in them.
bool haveSamePlaces(const AllSlots& one, const AllSlots& other);

// The name of a place in the configuration: "s1" for the first.
std::string slotName(size_t place);

// HAProxy's commands that make `now` of what is there, which has the same places. `before` is that;
// nullptr if it is not known.
std::vector<std::string> slotCommands(const AllSlots* before, const AllSlots& now);

}  // namespace ingress
