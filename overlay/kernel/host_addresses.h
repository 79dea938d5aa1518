#pragma once

#include <vector>

#include "cluster/agent/address_following.h"

namespace overlay {

// Returns the global addresses of this host that can be used. Blocks. Throws KernelError.
std::vector<cluster::HostAddress> hostAddresses();

}  // namespace overlay
