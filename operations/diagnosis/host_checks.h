#pragma once

// The checks of `doctor` that concern one host. Pure.

#include <map>
#include <string>
#include <vector>

#include "operations/diagnosis/finding.h"
#include "operations/diagnosis/host_facts.h"
#include "overlay/kernel/mesh.h"

namespace diagnosis {

Findings checkHost(const HostFacts& facts, const Settings& settings);

// `ends` has the expiry time of each certificate by name. Times are in seconds since 1970.
Findings checkCertificates(int64_t nodeCertificateEnd, const std::map<std::string, int64_t>& ends,
                           int64_t now);

// `subnets` has the name of the network for each subnet.
Findings checkSubnets(const std::vector<std::pair<overlay::Subnet, std::string>>& subnets,
                      const std::vector<overlay::MeshFacts::Route>& routes);

}  // namespace diagnosis
