#pragma once

// The label io.drover.metrics=PORT[/PATH], which says where a container serves its metrics.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace labels {

inline constexpr std::string_view metricsLabel = "io.drover.metrics";

struct MetricsEndpoint {
  uint16_t port = 0;
  std::string path;  // may have a query
};

// Returns nothing for an invalid value.
std::optional<MetricsEndpoint> parseMetricsEndpoint(std::string_view value);

struct Reading;
// Throws BadValue.
void checkMetricsEndpoint(Reading& reading);

}  // namespace labels
