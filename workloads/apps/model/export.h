#pragma once

// Generates a Compose file from the specs of a running stack. Pure.

#include <string>

#include "workloads/apps/model/specs.h"

namespace apps {

// Secrets and configs are declared as external, so the file has none of their content. A plan of
// the file shows any field that Compose has no key for.
std::string exportStack(const std::string& stack, const StackSpecs& live);

}  // namespace apps
