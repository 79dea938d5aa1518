#pragma once

// The node on which a user expects a container because of something that only one host has: a
// loopback port, the directories of its bind mounts, a single-host network, or the address of the
// container that it replaces. Also the warnings for a container that runs elsewhere. Pure.

#include <string>
#include <vector>

#include "labels/policy.h"
#include "workloads/scheduler/place.h"
#include "workloads/scheduler/world.h"

namespace scheduler {

// Returns a port that ties the container to one host, or nullptr if it publishes none on a loopback
// address, or if a label or a service decides where it runs.
const labels::PortRequest* loopbackPort(const labels::Policy& policy);

// Returns whether a container that is recreated is expected on this node again. A paused node
// qualifies, so that the request fails and the old container continues to run.
bool keepsItsContainers(const NodeInfo& node);

// Returns a single-host network of the container that exists on this node, or an empty string.
std::string localNetworkOn(const NodeInfo& node, const labels::Policy& policy, const World& world);

// Sets `loopbackNode`, `networkNode` and `preferred` for a client's request. `asked` is the node
// that received it, and `home` the node of its Compose project, or else `asked`.
void setHomes(Options& options, const labels::Policy& policy, const World& world,
              const std::string& asked, const std::string& home);

// Returns the warnings for a client whose container was created on `node`. `options.here` is the
// node that received the request.
std::vector<std::string> homeWarnings(const labels::Policy& policy, const World& world,
                                      const Options& options, const NodeInfo& node);

}  // namespace scheduler
