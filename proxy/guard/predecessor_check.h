#pragma once

// Keeps a non-admin's container from replacing a protected one. A successor may take the fixed
// addresses of its predecessor, which Compose's label or an affinity names.

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/restrictions.h"
#include "workloads/orchestrator/create/create_order.h"

namespace proxy {

// Throws base::ApiError with status 403. The arguments must outlive the task.
base::Task<> requireUnprotectedPredecessor(const catalog::Restrictions& restrictions,
                                           const catalog::ContainerIndex& index,
                                           const orchestrator::CreateOrder& order);

}  // namespace proxy
