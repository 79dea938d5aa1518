#pragma once

// The allow-list for services. A task's container is judged by the allow-list
// for containers. Pure.

#include <functional>
#include <string>
#include <string_view>

#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"
#include "workloads/services/spec/task_request.h"

namespace services {

// Returns the name of a network that a spec refers to.
using NetworkName = std::function<std::string(const std::string&)>;

// Judges the service's current spec. The verdict has no body, and secrets and configs are referred
// to by their IDs.
allowlist::Verdict checkService(const Service& service, const NetworkName& networkName,
                                const allowlist::Rules& rules);

// Judges the containers of one task, with the values that its templates have on that node.
allowlist::Verdict checkTask(const Service& service, const Task& task, const TaskNode& node,
                             const NetworkName& networkName, const allowlist::Rules& rules);

}  // namespace services
