#pragma once

// Explains the state of a container from its inspection: start, exit and health. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "operations/diagnosis/finding.h"

namespace diagnosis {

Findings containerSteps(std::string_view inspection);

// Returns the step for a process that has ended with this status.
Finding exitStep(int64_t exitCode, const std::string& subject);

// Returns the lines in a response to GET /containers/{id}/logs, with or without stream headers.
std::vector<std::string> logLines(std::string_view response);

}  // namespace diagnosis
