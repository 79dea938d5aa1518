#pragma once

// The response to GET /drover/stats: first each node's part, then the parts combined. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "clients/api/monitoring.h"
#include "operations/monitoring/usage.h"

namespace monitoring {

// The lists are empty before the first sample.
std::string encodeStatsPart(const Sample& sample, std::string_view nodeId,
                            std::string_view nodeName);

// "Time" is that of the newest sample. What is malformed in a part is left out.
api::Stats mergeStats(const std::vector<std::string>& parts,
                      const std::vector<std::string>& unreachable);

}  // namespace monitoring
