#pragma once

// The paths of the sockets that droverd mounts into containers in place of the engine's socket.
//
// Such a path is STATE_DIR/drover-socket.VIEW followed by the path that the client gave. Removing
// that prefix restores the client's path, on any node and without a lookup. Pure.

#include <string>
#include <string_view>

namespace docker {

inline constexpr std::string_view socketMountMarker = "/drover-socket.";

// `view` is "cluster" or "node". `given` is an absolute path without "." and "..".
std::string socketMountPath(const std::string& stateDir, std::string_view view,
                            const std::string& given);

// Returns the JSON with each such path as the client gave it.
std::string withGivenSockets(std::string json);

}  // namespace docker
