#pragma once

#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"

namespace base {

// Returns the addresses that this host's resolver gives for the name, in numeric form and in its
// order of preference. Returns none if the name does not resolve.
Task<std::vector<std::string>> addressesOfHost(Loop& loop, std::string host);

}  // namespace base
