#pragma once

// Runs the Docker CLI against a socket of our own, to see or change its requests without parsing
// any Docker flag.

#include <functional>

#include "clients/cli/connection.h"

namespace cli {

// Runs `docker ARGUMENTS`, and calls `serve` for each of its connections on a thread of its own.
// Returns Docker's exit status.
int runDockerThrough(const Endpoint& endpoint, const Words& arguments, Process::Streams streams,
                     const std::function<void(Connection& docker)>& serve);

// Relays a connection to the endpoint, and adds header lines to each request.
void relay(Connection& docker, const Endpoint& endpoint, const std::string& headers);

}  // namespace cli
