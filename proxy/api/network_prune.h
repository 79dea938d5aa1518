#pragma once

// Prunes the engines' own networks one at a time. An engine's prune would remove protected ones for
// a non-admin, and those of the containers that storage has stopped.

#include <set>
#include <string>
#include <vector>

#include "proxy/api/api_context.h"
#include "storage/worker/site.h"

namespace proxy {

// Returns the names of the removed networks as JSON strings. `skippedNodes` are IDs. The references
// must outlive the task.
base::Task<std::vector<std::string>> pruneUnprotectedNetworks(const Exchange& exchange,
                                                              ApiContext& context,
                                                              const storage::Site& storage,
                                                              std::string query,
                                                              std::set<std::string> skippedNodes);

}  // namespace proxy
