#pragma once

// Shell completion in the protocol of the Cobra library, which the Docker CLI forwards to plugins.

#include "clients/cli/command.h"

namespace cli {

// The last of `words` is the one being typed. Returns one candidate a line, and then a directive.
std::string complete(const Words& words, Client& client);

}  // namespace cli
