#pragma once

// Decides whether a changed service still serves on its published ports. Pure.

#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "workloads/apps/model/specs.h"

namespace apps {

// One published port of one task.
struct PortState {
  enum class Probe { pending, open, closed };
  uint16_t published = 0, target = 0;
  Probe probe = Probe::pending;
  std::string takenOn =
      {};                   // the name of this node, if one of its processes has the published port
  bool isAssigned = false;  // the cluster has chosen the published port
};

struct PortDemands {
  std::set<uint16_t> served;  // published ports that accepted connections before the revision
  std::set<uint16_t> successors = {};  // see successorPorts()
  bool isRollback = false;             // an earlier version may not have used all of them
};

std::set<uint16_t> publishedPorts(const StackSpecs& specs);

// Returns the ports that a change adds, if it also removes one that is served. They may replace it.
std::set<uint16_t> successorPorts(const std::set<uint16_t>& served,
                                  const std::set<uint16_t>& before, std::set<uint16_t> after);

// Returns why the revision has to wait for the service's ports, or an empty string. A port that was
// served must stay open, and one of the successors that the service has must be open.
std::string portProblem(std::span<const PortState> ports, const PortDemands& demands);

// Returns a warning if a port is taken or all ports are closed, or an empty string.
std::string portWarning(std::span<const PortState> ports);

}  // namespace apps
