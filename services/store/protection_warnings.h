#pragma once

// Warns an admin of what protected services do to the services that members work with.

#include <string>
#include <vector>

#include "services/store/service_access.h"

namespace services {

struct WantedServices {
  std::vector<Service> services;  // of one stack, or one service outside of any
  bool isProtected = false;       // something else in their stack protects them
};

// Call it before the services are stored. It returns nothing unless they will be protected. The
// references must outlive the task.
base::Task<std::vector<std::string>> protectionWarnings(const ServiceAccess& access,
                                                        const ServiceDirectory& directory,
                                                        const overlay::NetworkDirectory& networks,
                                                        WantedServices wanted);

}  // namespace services
