#pragma once

// Tells a command that has finished from one that was stopped. Both can exit with status 0.

#include <chrono>
#include <span>
#include <string>

#include "base/json.h"
#include "cluster/catalog/node_client.h"
#include "workloads/services/spec/task.h"

namespace services {

// Returns whether the exited container was sent a signal, or ended with its engine or its host. The
// latter can be told only of one that a leader has last seen running. Returns false if the node
// does not respond.
base::Task<bool> wasInterrupted(catalog::NodeClient client, cluster::Node node,
                                std::string container, bool wasSeenRunning);

// Returns the task that followed one which this leader never saw running, or nullptr. Such a task
// is history that the leader knows only from its container.
const Task* successorOfUnseen(const Task& task, std::span<const Task* const> slot);
// Returns whether an earlier leader stopped the task, whose container ended at `finished`.
bool wasReplaced(const Task& task, const Task& successor, Instant finished);

// `state` is the member State of an exited container's inspection.
std::chrono::nanoseconds runTimeOf(const rapidjson::Value& state);

}  // namespace services
