#pragma once

// Finds the objects of a stack on which the label io.drover.protected would have no effect.

#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "overlay/model/network_directory.h"
#include "workloads/apps/model/plan.h"

namespace apps {

// Throws base::ApiError if a new network, secret or config has a misspelled or empty label.
void refuseIneffectiveProtection(const StackSpecs& wanted, const StackSpecs& live);

// A network or a volume cannot get a label once it exists.
std::vector<std::string> ignoredProtectionWarnings(const catalog::Context& context,
                                                   const overlay::NetworkDirectory& networks,
                                                   const StackSpecs& wanted);

}  // namespace apps
