#pragma once

// The member Status of a network's inspection, which exists from API 1.52 on. Pure.

#include <set>
#include <string>

#include "overlay/model/network.h"

namespace overlay {

// Returns the JSON. `assigned` holds the addresses of the network's containers on all nodes.
std::string networkStatus(const Network& network, std::set<Address> assigned);

}  // namespace overlay
