#pragma once

// What clients are told about a placement, beside the engine's answer. Pure.

#include <string>
#include <vector>

#include "clients/api/placement.h"
#include "workloads/scheduler/place.h"

namespace scheduler {

// The warning for a global container that uses `alone`, which has no copies.
std::string whyNotEverywhere(const std::string& alone);

// Why its ports cannot answer on every node, as they are asked to; empty if they can.
std::string whyNotPublished(const labels::Policy& policy);

// The engine's answer to a create, with more warnings. As it was, if it is no object.
std::string withWarnings(const std::string& body, const std::vector<std::string>& warnings);

// The answer to POST /drover/placement.
api::Placement explanation(const Placement& placement, const std::vector<std::string>& warnings);

}  // namespace scheduler
