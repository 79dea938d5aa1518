#pragma once

// `droverd doctor`: checks this host without a running daemon.

#include <iosfwd>

#include "proxy/config.h"

namespace proxy {

// Returns the exit status: 1 if a check fails.
int doctorCommand(const Config& config, std::ostream& out);

}  // namespace proxy
