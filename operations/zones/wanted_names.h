#pragma once

// Collects the names that routes and labels ask for, with the addresses of their nodes.

#include "catalog/context.h"
#include "ingress/balancer.h"
#include "services/store/service_directory.h"
#include "zones/plan.h"

namespace zones {

using Zones = std::map<std::string, Zone>;  // by ID

// Returns the zone with the longest name that contains `name`, or nullptr.
const Zone* zoneOf(const Zones& zones, std::string_view name);

// Returns the names of each zone, by its ID.
std::map<std::string, WantedNames> wantedNames(const Zones& zones, const catalog::Context& c,
                                               const ingress::Balancer& balancer,
                                               const services::ServiceDirectory& directory);

}  // namespace zones
