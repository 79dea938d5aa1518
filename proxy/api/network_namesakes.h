#pragma once

// Hosts can bring single-host networks of one name into a cluster. If Compose removed its project's
// one, it would take another node's for it, and would not create it again. droverd therefore keeps
// that network, until Compose creates it with other options.

#include <optional>
#include <string>

#include "proxy/api/api_context.h"

namespace proxy {

// Returns whether this is a single-host network whose name a network of another node has too.
base::Task<bool> hasNamesake(const ApiContext& context, std::string object);

// Removes the kept network that this create request replaces, and returns its node. Throws
// base::ApiError if the engine refuses.
base::Task<std::optional<cluster::Node>> removeKeptNetwork(const ApiContext& context,
                                                           std::string request);

}  // namespace proxy
