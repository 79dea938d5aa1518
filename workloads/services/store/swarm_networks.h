#pragma once

// The networks that every swarm has: ingress, host and bridge. No engine has a part of them.
//
// `ingress` stands for the mesh that carries published ports. Clients can remove it and create
// another one, as in swarm mode, but the mesh does not change. The object `ingress-network` records
// such a change. `host` and `bridge` mean the network of that name on each task's node.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/task.h"
#include "cluster/catalog/object_store.h"
#include "overlay/model/network.h"
#include "overlay/model/network_directory.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class SwarmNetworks {
 public:
  struct Parts {
    catalog::ObjectStore& store;
    const overlay::NetworkDirectory& networks;
    const ServiceDirectory& services;
    bool hasIngress = false;  // networks span nodes, and clients see an active swarm
    std::function<std::string()> clusterCreatedAt;  // RFC 3339
  };
  // All parts must outlive it.
  explicit SwarmNetworks(Parts parts) : parts_(std::move(parts)) {}

  // Empty if the network was removed, or if an ordinary network has its name.
  std::optional<overlay::Network> ingress() const;
  // The same if `reference` is its name, its ID or a short ID.
  std::optional<overlay::Network> findIngress(std::string_view reference) const;

  // Both throw base::ApiError. `request` is the body of POST /networks/create. Returns the ID.
  base::Task<std::string> createIngress(std::string request);
  base::Task<> removeIngress();

 private:
  Parts parts_;
};

}  // namespace services
