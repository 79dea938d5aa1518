#pragma once

// Warns an admin of what protected services do to the services that members work with.

#include <string>
#include <vector>

#include "workloads/services/store/service_access.h"

namespace services {

// One stack, or one service outside of any.
struct WantedServices {
  std::vector<Service> services;
  bool isProtected = false;  // something else in the stack protects the services
  std::string token = {};    // the secret of the stack's Git link, which is protected in any case
};

// Call it before the services are stored. The references must outlive the task.
base::Task<std::vector<std::string>> protectionWarnings(const ServiceAccess& access,
                                                        const ServiceDirectory& directory,
                                                        const overlay::NetworkDirectory& networks,
                                                        WantedServices wanted);

}  // namespace services
