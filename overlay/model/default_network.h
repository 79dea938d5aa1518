#pragma once

// Create requests that leave the choice of the network to the engine. Pure.

#include <string>
#include <string_view>

#include "docker/create_request.h"

namespace overlay {

// Returns whether `network` is one of the names that clients use for the engine's default bridge.
bool isDefaultBridge(std::string_view network);

// Returns whether the container would be on the default bridge and on no other network. Docker CLI
// 25 and later name that network in EndpointsConfig even without --network; older clients do not.
bool usesOnlyDefaultBridge(const docker::CreateRequest& request);

// Puts a container that uses only the default bridge on `network` instead. Its endpoint settings,
// such as a MAC address, apply to `network`.
void replaceDefaultBridge(docker::CreateRequest& request, const std::string& network);

}  // namespace overlay
