#pragma once

// Restores users, environments, role bindings and revocations from a backup of a cluster.

#include <map>
#include <string>

#include "cluster/catalog/context.h"

namespace storage {

enum class AccessRestore {
  unneeded,  // the cluster has all of the objects
  done,
  skipped,  // the cluster has objects of its own, and two sets of users are never merged
};

// `objects` are the values by key, without the prefix "access/". An interrupted restore can be
// repeated. Throws base::ApiError.
base::Task<AccessRestore> restoreAccess(catalog::Context& context,
                                        std::map<std::string, std::string> objects);

}  // namespace storage
