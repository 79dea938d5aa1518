#pragma once

// What is to be checked of a container, by what its engine tells. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ingress/health/check.h"
#include "labels/health_check.h"

namespace health {

struct Target {
  Check check;  // without observers, and without where it is reached
  labels::HealthCheck how;
  std::string name;  // of the container
};

// Of the engine's answer to GET /containers/{id}/json. Nothing for a container that does not run,
// is paused, asks for no check, or has a healthcheck that its engine sees to.
std::optional<Target> targetOf(std::string_view inspection);

// The port of the host at which that TCP port of the container is published, for all of the host's
// addresses of that family or for this one; 0 if there is none.
uint16_t publishedPortOf(std::string_view inspection, uint16_t port, std::string_view address);

}  // namespace health
