#pragma once

// Keeps non-admins from the host ports of protected services and containers. A container with the
// same port on another node would get some or all of their clients.

#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/restrictions.h"
#include "cluster/nodes.h"
#include "docker/create_request.h"
#include "labels/ports.h"
#include "workloads/services/store/port_choice.h"
#include "workloads/services/store/service_directory.h"

namespace services {

// Returns every host port that the container can ever get. Unlike a labels::Policy, this includes
// those of a container that has no network yet, and any spelling of a protocol.
std::vector<labels::PortRequest> hostPortsOf(const docker::CreateRequest& request);

struct ProtectedPorts {
  const catalog::Restrictions& restrictions;
  const cluster::Nodes& nodes;
  const catalog::ContainerIndex& index;
  const ServiceDirectory& directory;

  // Returns the ports of all services and containers, protected or not.
  PortSet held() const;
  // Throws base::ApiError with status 403 if only protected services and containers publish one of
  // these ports, on any node or address. Members keep a port that they already have.
  base::Task<> requireOpen(std::vector<labels::PortRequest> wanted) const;
};

}  // namespace services
