#pragma once

// Registry credentials belong to a stack and its services, and not to a revision.

#include "workloads/apps/stacks.h"

namespace apps {

// Returns the request with which an engine looks up an image in its registry. `auth` may be empty.
base::HttpCall distributionCall(const std::string& image, const std::string& auth);

// Returns why credentials must not replace those that the stack uses: a registry refuses them for
// one of the images, and accepts the stored ones. Returns an empty string otherwise. `stacks` must
// outlive the task.
base::Task<std::string> whyCredentialsLoseAccess(Site site, const Stacks& stacks, std::string name,
                                                 docker::Variables byRegistry,
                                                 std::set<std::string> images);

// Gives the credentials to the stack, to its previews, and to the services of both. `stacks` must
// outlive the task.
base::Task<> renewCredentials(Site site, Stacks& stacks, std::string name,
                              docker::Variables byRegistry);

}  // namespace apps
