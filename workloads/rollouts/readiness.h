#pragma once

// Whether a container of this node can take over from its predecessor.

#include <cstdint>
#include <string>
#include <vector>

#include "base/fields.h"
#include "cluster/catalog/context.h"
#include "ingress/balancer.h"

namespace rollouts {

struct Readiness {
  enum class State { pending, ready, failed };
  State state = State::pending;
  std::string why = {};  // completes "the container", unless it is ready
};

struct Predecessor {
  std::string id;
  // Its published and routed TCP ports that accepted connections before it was stopped.
  std::vector<uint64_t> openPorts = {};
  void fields(base::Fields& f) { f("Predecessor", id)("OpenPorts", openPorts); }
};

// For a container of this node. `c` must outlive the task.
base::Task<Predecessor> observePredecessor(catalog::Context& c, std::string container);

// A container is ready when it is healthy. Without a health check, it must have run for five
// seconds, and accept connections on those of its published and routed TCP ports on which its
// predecessor does. One that has failed can still become ready. Throws base::ApiError if the engine
// does not respond. `c` must outlive the task.
base::Task<Readiness> checkReadiness(catalog::Context& c, const ingress::Balancer& balancer,
                                     std::string container, Predecessor predecessor);

}  // namespace rollouts
