#pragma once

// A route without a port follows the container's lowest exposed port. This finds a route that a
// change of the exposed ports moves to another one. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace labels {

struct RouteMove {
  uint16_t from = 0, to = 0;
  // Completes "the container".
  std::string text() const;
};

// Both are create requests whose ExposedPorts include those of their image.
std::optional<RouteMove> findRouteMove(std::string_view before, std::string_view after);

}  // namespace labels
