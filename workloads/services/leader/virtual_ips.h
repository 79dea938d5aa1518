#pragma once

// Gives each service an address of its own on each of its networks, at which any of its tasks
// answers (ingress/ports/virtual_ips.h), and takes it back when the service is gone. Only the node
// that drives services does this. A service that has none yet, or for which there is no room, is
// found by the addresses of its tasks.

#include <map>
#include <set>
#include <string>

#include "cluster/catalog/controller.h"
#include "overlay/model/network_directory.h"
#include "workloads/services/leader/service_controller.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class VirtualIps {
 public:
  struct Parts : catalog::Runtime {
    ServiceDirectory& directory;
    const ServiceController& services;
    overlay::NetworkDirectory& networks;
    bool isOn = false;
  };
  // All must outlive it.
  explicit VirtualIps(Parts parts);

 private:
  struct Wanted {
    std::set<std::string> services;
    std::set<cluster::NodeId> hosts;
  };
  std::map<std::string, Wanted> wanted() const;  // by the network's id
  base::Task<> reconcile();

  Parts parts_;
  catalog::Controller controller_;
};

}  // namespace services
