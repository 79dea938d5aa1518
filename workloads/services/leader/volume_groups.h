#pragma once

// Finds the services of a stack that must run on one node, because they share volumes directly or
// through other services.

#include <string>
#include <vector>

#include "workloads/services/leader/volume_homes.h"

namespace services {

// Returns the other services of its stack.
std::vector<const Service*> siblingsOf(const Service& service, const ServiceDirectory& directory);

struct VolumeGroup {
  std::vector<std::string> volumes;
  std::vector<std::string> constraints;  // of the other services
  std::string bindHome = {};             // the node on which one of them writes to a bind mount
};
// `volumes` are those of a task of the service, and are part of the result.
VolumeGroup volumeGroupOf(const Service& service, std::vector<std::string> volumes,
                          const ServiceDirectory& directory, const VolumeHomes& homes);

// Returns the other services of its stack with which the service shares a directory of the host.
std::vector<const Service*> servicesSharingDirectory(const Service& service,
                                                     const ServiceDirectory& directory);

}  // namespace services
