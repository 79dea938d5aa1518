#pragma once

// Keeps the specs of a preview to objects of its own. Pure.

#include <string>
#include <vector>

#include "workloads/apps/model/specs.h"

namespace apps {

// `what` completes "a preview cannot".
[[noreturn]] void refuseInPreview(const std::string& subject, const std::string& what);

// Throws base::ApiError for a volume, network, secret or config whose name is not the stack's own,
// and for a directory of the host. Drops published ports and the labels for backups and locks, and
// returns warnings about them.
std::vector<std::string> confineSpecs(const std::string& stack, StackSpecs& specs);

}  // namespace apps
