#pragma once

// Prunes the engines' own networks for a non-admin. An engine's prune would remove protected ones.

#include <set>
#include <string>
#include <vector>

#include "proxy/api/api_context.h"

namespace proxy {

// Returns the names of the removed networks as JSON strings. `skippedNodes` are IDs. The references
// must outlive the task.
base::Task<std::vector<std::string>> pruneUnprotectedNetworks(const Exchange& exchange,
                                                              ApiContext& context,
                                                              std::string query,
                                                              std::set<std::string> skippedNodes);

}  // namespace proxy
