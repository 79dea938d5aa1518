#pragma once

// Warns of networks and volumes that a stack gives the label io.drover.protected too late. Neither
// can get a label once it exists.

#include <string>
#include <vector>

#include "apps/model/plan.h"
#include "catalog/context.h"
#include "overlay/model/network_directory.h"

namespace apps {

std::vector<std::string> ignoredProtectionWarnings(const catalog::Context& context,
                                                   const overlay::NetworkDirectory& networks,
                                                   const StackSpecs& wanted);

}  // namespace apps
