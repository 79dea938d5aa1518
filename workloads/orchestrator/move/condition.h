#pragma once

// Reads from a container's inspection whether it runs and is healthy. Pure.

#include <string>
#include <string_view>

namespace orchestrator {

struct Condition {
  bool running = false;
  bool restarted = false;
  std::string health;  // empty: it has no healthcheck
};

Condition conditionIn(std::string_view inspection);

// Whether a container with this inspection runs and, with a healthcheck, is healthy.
bool isHealthy(std::string_view inspection);

}  // namespace orchestrator
