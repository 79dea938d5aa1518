#pragma once

// Registry credentials belong to a stack and its services, and not to a revision.

#include "workloads/apps/stacks.h"

namespace apps {

// Gives the credentials to the stack, to its previews, and to the services of both. `stacks` must
// outlive the task.
base::Task<> renewCredentials(Site site, Stacks& stacks, std::string name,
                              docker::Variables byRegistry);

}  // namespace apps
