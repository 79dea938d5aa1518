#pragma once

// Chooses the entry points on which a route is served. Pure.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "ingress/routing/balance_plan.h"

namespace ingress {

// Returns the entry point with this name, or nullptr. One that a label names by its port is added
// to `entries`, unless that port is there already.
const Entry* entryNamed(std::vector<Entry>& entries, const std::string& name);

// Sets the route's entry points, or its problem if it has none. `known` has those that are
// `configured`, and those that other routes have named by their ports.
void chooseEntries(const std::vector<Entry>& configured, std::vector<Entry>& known, Route& route);

// Removes the entry points whose ports belong to containers or services.
void dropPublishedEntries(const std::set<uint16_t>& published, Route& route);

}  // namespace ingress
