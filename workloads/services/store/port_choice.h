#pragma once

// Assigns the ports that a service publishes on every node.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "workloads/services/store/service_directory.h"

namespace services {

using PortSet = std::set<std::pair<std::string, uint16_t>>;  // protocol and number

// Gives each port without a number the one that it had, or else the lowest from 30000 that is
// neither another service's nor among `hostPorts`. Throws base::ApiError if none is left, or if
// another service has a port that this one names.
void choosePorts(Service& service, const ServiceDirectory& directory,
                 const std::function<PortSet()>& hostPorts);

}  // namespace services
