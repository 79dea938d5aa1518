#pragma once

// Finds how a service's tasks mount named volumes. It expands the placeholders of the spec, and
// includes sidekicks and io.drover.host-config.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "workloads/services/spec/service.h"
#include "workloads/services/spec/service_rules.h"
#include "workloads/services/spec/task_request.h"

namespace services {

enum class VolumeUse : uint8_t { none, reads, writes };
using VolumeUses = std::map<std::string, VolumeUse>;  // by name

// Returns the create request of a task of the current spec.
std::string requestInSlot(const Service& service, uint64_t slot, const TaskNode& node,
                          const NetworkName& networkName);

VolumeUses usesOfFirstTask(const Service& service);
// Covers the first slots that the service has now, on any of the nodes.
VolumeUses usesOfTasks(const Service& service, const std::vector<TaskNode>& nodes);
// Covers every slot, including those that the service would have only after it was scaled.
VolumeUse possibleUseOf(const Service& service, const std::string& volume,
                        const std::vector<TaskNode>& nodes);

bool hasPlaceholders(const Service& service);

}  // namespace services
