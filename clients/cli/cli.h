#pragma once

// `docker drover`, the Docker CLI plugin. It is an ordinary client of the API.

#include "clients/cli/invocation.h"

namespace cli {

// `words` is the whole command line. Returns the exit status.
int run(const Words& words);

}  // namespace cli
