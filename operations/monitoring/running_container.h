#pragma once

// What sampling and scraping need to know about a running container. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_record.h"
#include "labels/metrics_endpoint.h"
#include "operations/monitoring/usage.h"

namespace monitoring {

struct RunningContainer {
  ContainerUsage identity;  // the names and the limits
  int64_t pid = 0;
  bool hasOwnNetwork = true;  // not the host's or another container's
  std::optional<labels::MetricsEndpoint> metrics;
};

// Returns the fields that labels determine: the service, the stack and the metrics endpoint.
RunningContainer fromLabels(const catalog::LabelList& labels);

// Parses GET /containers/{id}/json. Returns nothing for a stopped container or a storage worker.
std::optional<RunningContainer> parseRunningContainer(std::string_view inspection);

}  // namespace monitoring
