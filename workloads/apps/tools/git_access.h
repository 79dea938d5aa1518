#pragma once

// Checks a Git remote that a non-admin has chosen, before each use. Git connects from the host.

#include <string>

#include "base/loop.h"
#include "workloads/apps/model/git_remote.h"
#include "workloads/services/store/service_access.h"

namespace apps {

// Returns the address at which Git must contact the server, so that a second lookup of its name
// cannot lead elsewhere. Throws base::ApiError: 403 without the exception `external`, for a
// protected secret and for an address of the host itself, and 502 if the name does not resolve.
base::Task<std::string> admitRemote(base::Loop& loop, const services::ServiceAccess& access,
                                    GitRemote remote);

}  // namespace apps
