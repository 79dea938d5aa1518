#pragma once

// Passes up to four file descriptors to another process over a unix socket. A message is one byte
// with SCM_RIGHTS. The calls block for at most five seconds.

#include <string>
#include <vector>

#include "base/fd.h"

namespace base {

// Returns an empty Fd if no process listens at `path`.
Fd connectForDescriptors(const std::string& path);
bool sendDescriptors(const Fd& connection, const std::vector<Fd>& descriptors);
// Returns no descriptors after an error.
std::vector<Fd> receiveDescriptors(const Fd& connection);

}  // namespace base
