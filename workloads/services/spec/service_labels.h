#pragma once

// Checks the io.drover.* labels that the service API does not pass to a container's own checks: the
// labels of the service itself, and route labels. Pure.

#include <string>
#include <vector>

#include "workloads/services/spec/spec_json.h"

namespace services {

// Returns one message for each label that is unknown or invalid.
std::vector<std::string> labelErrors(const ServiceSpec& spec);

// Returns a warning for each container label that the service has and its tasks lack.
std::vector<std::string> misplacedLabelWarnings(const ServiceSpec& spec);

}  // namespace services
