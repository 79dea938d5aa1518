#pragma once

// Reads the credentials that `docker login` has stored, in config.json or with a credential helper.

#include <map>
#include <string>

#include "clients/cli/connection.h"

namespace cli {

// Returns a value of X-Registry-Auth for each registry of these images that the user is logged in
// to, by the registry's domain. Throws if a credential helper cannot be started.
std::map<std::string, std::string> registryAuthFor(const Endpoint& endpoint, const Words& images);

}  // namespace cli
