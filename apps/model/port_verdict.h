#pragma once

// Decides whether a changed service still serves on its published ports. Pure.

#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "apps/model/specs.h"

namespace apps {

// One published port of one task.
struct PortState {
  enum class Probe { pending, open, closed };
  uint16_t published = 0, target = 0;
  Probe probe = Probe::pending;
};

struct PortDemands {
  std::set<uint16_t> served;     // published ports that accepted connections before the revision
  bool dropsServedPort = false;  // the stack no longer publishes one of those
  bool isRollback = false;       // an earlier version may not have used all of them
};

std::set<uint16_t> publishedPorts(const StackSpecs& specs);

// Returns why the revision has to wait for the service's ports, or an empty string. A port that was
// served must stay open. If one was dropped, another may have replaced it, so one must be open.
std::string portProblem(std::span<const PortState> ports, const PortDemands& demands);

// Returns a warning if all ports are closed, or an empty string.
std::string portWarning(std::span<const PortState> ports);

}  // namespace apps
