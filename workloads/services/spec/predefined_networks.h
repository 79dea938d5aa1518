#pragma once

// The networks that every swarm has without anyone creating them. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "overlay/model/network.h"

namespace services {

// Returns a swarm-scoped network whose ID is derived from its name.
overlay::Network predefinedNetwork(const std::string& name, const std::string& driver);

// Returns the swarm-scoped network host or bridge if `reference` is its name or ID.
std::optional<overlay::Network> nodeLocalNetwork(std::string_view reference);

}  // namespace services
