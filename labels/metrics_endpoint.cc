#include "labels/metrics_endpoint.h"

#include <algorithm>

#include "labels/keys.h"
#include "labels/quantity.h"

namespace labels {

std::optional<MetricsEndpoint> parseMetricsEndpoint(std::string_view value) {
  constexpr size_t maxBytes = 256;
  const size_t slash = std::min(value.find('/'), value.size());
  const std::optional<uint64_t> port = parseCount(value.substr(0, slash));
  const bool isVisibleAscii =
      std::ranges::all_of(value, [](char each) { return each > ' ' && each <= '~'; });
  if (!port || *port == 0 || *port > UINT16_MAX || !isVisibleAscii || value.size() > maxBytes)
    return std::nullopt;
  return MetricsEndpoint{static_cast<uint16_t>(*port),
                         std::string(slash < value.size() ? value.substr(slash) : "/metrics")};
}

void checkMetricsEndpoint(Reading& reading) {
  if (!parseMetricsEndpoint(reading.value))
    throw BadValue{0, "expected PORT or PORT/PATH without spaces, such as 9100/metrics"};
}

}  // namespace labels
