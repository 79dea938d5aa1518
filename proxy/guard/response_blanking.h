#pragma once

// Blanks the secrets in inspections and lists for non-admins.

#include <string>

#include "cluster/catalog/principal.h"
#include "proxy/guard/guarded_routes.h"
#include "proxy/guard/protection_check.h"

namespace proxy {

// Returns the body of a successful response as a user with this role may see it.
base::Task<std::string> blankedResponse(ProtectionCheck& protection, catalog::Role role,
                                        GuardedRoute::Secrets secrets, std::string body);

}  // namespace proxy
