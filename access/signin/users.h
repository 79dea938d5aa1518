#pragma once

// The changes of stored users that sign-in makes. They throw ApiError.

#include <functional>
#include <string>
#include <vector>

#include "access/auth/site.h"
#include "access/signin/identity.h"

namespace signin {

// Throws unless a new local user can have this name.
void checkNewUserName(const auth::Directory& directory, const std::string& name);

// Returns a copy of the user with this ID. Throws if the user is removed or disabled.
auth::User activeUser(const auth::Directory& directory, const std::string& id);

// Applies `change`, draws a new epoch and revokes the old one, which ends all of the user's
// credentials. Needs a quorum, and fails if the epoch is no longer that of `user` or is revoked.
// Updates `user`, and returns the nodes that have not confirmed the revocation.
base::Task<std::vector<std::string>> renewEpoch(auth::Site& site, auth::User& user,
                                                std::function<void(auth::User&)> change,
                                                catalog::Principal by);

// Stores a provider's user with the current name and groups, pins the bindings that match, and
// returns the user's ID. It needs a quorum only if something changes.
base::Task<std::string> storeIdentity(auth::Site& site, auth::Provider provider, Identity identity);

inline constexpr int64_t signedInPrecision = 3600;  // seconds
// Sets User::signedIn if it is older than that. That needs a quorum only if it was 0 for a
// provider's user, because the recheck skips such users.
base::Task<> noteSignIn(auth::Site& site, auth::User user);

}  // namespace signin
