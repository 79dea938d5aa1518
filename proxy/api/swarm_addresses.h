#pragma once

// Where a node listens and what it tells others of that, from the addresses and names of interfaces
// that `docker swarm init` and `join` take.

#include "base/json.h"
#include "cluster/agent/node_addresses.h"

#include <string>

namespace proxy {

// `mustKnow`: the address to advertise, now; a joiner can learn it from whom it joins. Throws
// ApiError.
cluster::NodeAddresses placeOf(const std::string& listen, const std::string& advertise,
                               bool mustKnow);

// Returns the address that `text` names: an IP address or an interface, with an optional port.
// Throws ApiError, which names `flag`.
cluster::Endpoint parseAddress(std::string text, uint16_t port, const char* flag);

// Returns the IP address that a DataPathAddr names, or an empty string. Throws ApiError.
std::string dataPathAddressOf(std::string_view text);

}  // namespace proxy
