#pragma once

// Where a container's ports are reached from its host, by what its engine tells of it. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace docker {

struct ContainerAddress {
  // On any of its networks, since its host is on all of them; 127.0.0.1 on the host's own. Empty:
  // nowhere.
  std::string address;
  std::string joins;  // the container whose network it uses, and by which it is reached
};

// Of the engine's answer to GET /containers/{id}/json.
ContainerAddress addressOf(std::string_view inspection);

// Returns 0 for a container that does not run.
int64_t firstProcessOf(std::string_view inspection);

}  // namespace docker
