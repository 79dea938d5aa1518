#pragma once

// What io.rancher.container.dns and io.rancher.container.dns.priority change in a container's
// resolv.conf. What they change in answers is up to dns/name_directory.h. Pure.

#include <string_view>

#include "docker/create_request.h"
#include "labels/policy.h"

namespace orchestrator {

// Changes `request` as `policy` asks; doing so twice changes no more. `resolvConf`: the content of
// the host's.
void applyRancherDns(docker::CreateRequest& request, const labels::Policy& policy,
                     std::string_view resolvConf);

}  // namespace orchestrator
