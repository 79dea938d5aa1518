#pragma once

// Decides whether a redirect of a Git server may be followed with the stack's token. Pure.

#include <string>

#include "base/status.h"

namespace apps {

// Returns the URL of the repository to which the server has redirected the first request for `url`,
// which is an HTTPS URL. Only its path comes from `location`, so it is always on the same server.
base::Result<std::string> redirectedGitUrl(const std::string& url, const std::string& location);

}  // namespace apps
