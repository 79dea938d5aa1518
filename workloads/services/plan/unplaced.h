#pragma once

// Why no node takes a task, in swarm mode's words, which people and programs look for. Pure.

#include <string>
#include <string_view>

#include "workloads/scheduler/place.h"

namespace services {

inline constexpr std::string_view insufficientResources = "insufficient resources";
inline constexpr std::string_view perNodeLimitReached = "max replicas per node limit exceed";
// A task's record has only the text of its error, so these words are part of the format.
inline constexpr std::string_view waitingForVolume = "no suitable node (volume ";

// "no suitable node (insufficient resources on 2 nodes; missing plugin on 1 node)"
std::string whyNowhere(const scheduler::Placement& placement);

// Returns why the scheduler has rejected the node, or nullptr.
const scheduler::Rejection* rejectionOf(const std::string& node,
                                        const scheduler::Placement& placement);
// Returns that reason as the predicate of a sentence about the node, such as "is down".
std::string obstacleOn(const std::string& node, const scheduler::Placement& placement);

}  // namespace services
