#pragma once

// The copy of a container that a restore drill runs. It can reach no network, and write to nothing
// but scratch volumes. Pure.

#include <map>
#include <string>
#include <vector>

#include "base/json.h"

namespace storage {

// Returns the body of its create request. `inspection` is the engine's description of the
// original, and `scratch` has the volume that replaces each of its volumes. For the source of a
// bind mount, it has VOLUME/PATH.
std::string drillContainerBody(const rapidjson::Value& inspection,
                               const std::map<std::string, std::string>& scratch);
// Returns a command for the copy that fails if one of its read-only bind mounts has a socket.
std::vector<std::string> socketCheckOf(const rapidjson::Value& inspection);
// Returns the arguments of the original's health check, or nothing if it has none.
std::vector<std::string> healthCommandOf(const rapidjson::Value& inspection);

}  // namespace storage
