#pragma once

// Compose passes a container's anonymous volumes to its successor. A service's tasks get new ones.

#include "workloads/apps/stacks.h"

namespace apps {

// Adds a warning for each anonymous volume that a new service declares, and for each one of a
// running task that the plan replaces or removes, which includes those of the image. If a database
// is in it, the change needs --force. The arguments must outlive the task.
base::Task<> warnOfAnonymousVolumes(Site site, const Stacks& stacks, const StackSpecs& wanted,
                                    Plan& plan);

// Throws base::ApiError if a running task of the service has a database in an anonymous volume.
base::Task<> refuseToStopAnonymousDatabase(Site site, const Stacks& stacks, std::string service);

}  // namespace apps
