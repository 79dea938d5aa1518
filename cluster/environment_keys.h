#pragma once

// The keys that separate the records, objects and claims of environments. Pure.

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/claim_service.h"
#include "cluster/environment.h"

namespace cluster {

// The record with the ID of the environment that its owner serves, or empty if it serves none. It
// is written after the records of the previous environment are erased and before those of the
// next one, and peers receive records in that order. A cluster without environments has none.
inline constexpr std::string_view environmentRecord = "environment";

// The record with its owner's wire version. Only nodes of version 3 read it.
inline constexpr std::string_view wireRecord = "wire";

// The value of the label while a node is being moved. No environment can have this name.
inline constexpr std::string_view betweenEnvironments = "(moving)";

inline constexpr std::string_view environmentKeys = "env/";
// Bytes. With the prefix, the longest key of a module (a host name's) is well below the limit.
inline constexpr size_t maxEnvironmentId = 64;

// Returns the prefix of the environment's objects and claims.
inline std::string keyPrefixOf(std::string_view environmentId) {
  if (environmentId == defaultEnvironment) return {};
  return std::string(environmentKeys).append(environmentId).append("/");
}

// Returns whether the key exists only in a cluster that uses access control.
inline bool needsAccessControl(std::string_view key) {
  return key.starts_with(accessObjects) || key.starts_with(environmentKeys);
}

// Granters recognize a lease by the start of its key, so the prefix comes second there.
inline std::string prefixedClaim(std::string_view prefix, std::string key) {
  return key.insert(key.starts_with(leases) ? leases.size() : 0, prefix);
}

struct EnvironmentKey {
  std::string_view environmentId, key;
};
// Splits the key of an object, or of a claim that is not a lease. The result refers to `key`.
inline EnvironmentKey splitKey(std::string_view key) {
  const size_t end = key.starts_with(environmentKeys) ? key.find('/', environmentKeys.size())
                                                      : std::string_view::npos;
  if (end == std::string_view::npos) return {defaultEnvironment, key};
  return {key.substr(environmentKeys.size(), end - environmentKeys.size()), key.substr(end + 1)};
}

}  // namespace cluster
