#pragma once

// Reads the subject of a role binding as people type it. Pure.

#include <string_view>

#include "access/auth/model/directory.h"
#include "base/status.h"

namespace auth {

// Accepts user:NAME, user:PROVIDER/NAME, group:PROVIDER/NAME, unix:NAME and unix-group:NAME, and a
// bare NAME for a user. A provider's subject is pinned if a user who has signed in matches it.
base::Result<Subject> parseSubject(const Directory& directory, std::string_view text);

}  // namespace auth
