#pragma once

// Tells a command that has finished from one that was stopped. Both can exit with status 0.

#include <string>

#include "catalog/node_client.h"

namespace services {

// Returns whether the exited container was sent a signal, or ended with its engine or its host.
// Returns false if the node does not respond.
base::Task<bool> wasInterrupted(catalog::NodeClient client, cluster::Node node,
                                std::string container);

}  // namespace services
