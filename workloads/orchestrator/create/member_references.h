#pragma once

// Checks the containers to which a member's container refers, each time that it is created.
//
// droverd creates global copies, replicas and successors long after the member's request was
// checked. By then, a protected container may have taken a name in that request.

#include "base/status.h"
#include "cluster/catalog/restrictions.h"
#include "docker/create_request.h"
#include "docker/local_engine.h"

namespace orchestrator {

// Refuses a member's request that would use the volumes, namespaces or links of a protected
// container on this engine, unless that one is a member's too. Replaces the name in a network mode
// with its ID, because the engine would look up a missing one again at each start. The arguments
// must outlive the task.
base::Task<base::Status> checkMemberReferences(docker::LocalEngine& local,
                                               const catalog::Restrictions& restrictions,
                                               docker::CreateRequest& request);

}  // namespace orchestrator
