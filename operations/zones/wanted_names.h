#pragma once

// Collects the names that routes and labels ask for, with the addresses of their nodes.

#include "cluster/catalog/context.h"
#include "ingress/module.h"
#include "operations/zones/plan.h"
#include "workloads/services/store/service_directory.h"

namespace zones {

using Zones = std::map<std::string, Zone>;  // by ID

// Returns the zone with the longest name that contains `name`, or nullptr.
const Zone* zoneOf(const Zones& zones, std::string_view name);

// Returns the names of each zone, by its ID.
std::map<std::string, WantedNames> wantedNames(const Zones& zones, const catalog::Context& c,
                                               const ingress::Module& ingress,
                                               const services::ServiceDirectory& directory);

}  // namespace zones
