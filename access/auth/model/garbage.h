#pragma once

// Finds the objects of access control that can be erased. Pure.
//
// Only a revocation or an expiry makes an object garbage, never the absence of another object,
// which this node may just not have received yet.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "access/auth/model/directory.h"

namespace auth {

// A revocation stays this long after it has lost its purpose, in case a clock is ahead or a node
// receives its erasure before that of its target. In seconds.
inline constexpr int64_t revocationsKept = int64_t{30} * 24 * 3600;

// Returns the keys of revoked and expired objects.
std::vector<std::string> revokedObjects(const Directory& directory, int64_t now);

// Returns the IDs of the revocations that are no longer needed. `isStored` tells whether an object
// outside the directory, such as an invitation, still belongs to a target.
std::vector<std::string> spentRevocations(
    const Directory& directory, int64_t now,
    const std::function<bool(const std::string& target)>& isStored);

// Returns whether the environment has a binding of a member or an owner. One that was removed
// counts until it is collected.
bool hasMemberBinding(const Directory& directory, const std::string& environment);

}  // namespace auth
