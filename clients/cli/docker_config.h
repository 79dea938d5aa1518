#pragma once

// The settings of the Docker CLI that also apply to this plugin.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "clients/cli/client.h"

namespace cli {

// Returns config.json, or a value that is not an object if the file cannot be read.
rapidjson::Document dockerConfigFile(const Endpoint& endpoint);

// Returns the unix socket to which the Docker CLI would connect, according to its flags, variables
// and contexts. Returns an empty string for any other endpoint, and whenever it is not certain.
std::string unixSocketOf(const Endpoint& endpoint);

using Headers = std::vector<std::pair<std::string, std::string>>;

// Parses DOCKER_CUSTOM_HEADERS, which is one CSV record of NAME=VALUE fields. Pure. Throws
// std::runtime_error.
Headers parseCustomHeaders(std::string_view text);

// Gives the client the headers that the Docker CLI sends: those of DOCKER_CUSTOM_HEADERS, or else
// the HttpHeaders of config.json.
void addCustomHeaders(Client& client);

}  // namespace cli
