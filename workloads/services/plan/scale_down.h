#pragma once

// Chooses the slots that a scale-down removes. Pure.

#include <vector>

#include "workloads/services/plan/places.h"

namespace services {

// Returns the slots beyond the service's replica count: first those in which nothing runs, then
// those of the current version if it `mayBeBroken`, and then those on the nodes that have most.
std::vector<PlaceKey> surplusPlaces(const Service& service, const Places& places,
                                    const PlanNodes& nodes, bool mayBeBroken);

}  // namespace services
