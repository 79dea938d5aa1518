#pragma once

// The addresses of servers outside of the cluster. Blocks: for base::offload.

#include <set>
#include <string>

#include "ingress/routing/balance_plan.h"

namespace ingress {

// An entry for each of `hosts`, names or addresses, by the host's resolver; as in `before` while
// that does not answer. Loopback and link-local addresses are left out: labels come with images,
// too, and must not publish what only the host is to reach.
HostAddresses lookUpHosts(const std::set<std::string>& hosts, HostAddresses before);

}  // namespace ingress
