#pragma once

// Keeps non-admins from the host ports of protected services and containers. A container with the
// same port on another node would get some or all of their clients.

#include "catalog/container_index.h"
#include "catalog/restrictions.h"
#include "cluster/nodes.h"
#include "labels/ports.h"
#include "services/store/service_directory.h"

namespace services {

// Returns whether the engine is free to choose the host port.
bool isRandomPort(const labels::PortRequest& port);

struct ProtectedPorts {
  const catalog::Restrictions& restrictions;
  const cluster::Nodes& nodes;
  const catalog::ContainerIndex& index;
  const ServiceDirectory& directory;

  // Throws base::ApiError with status 403 if only protected services and containers publish one of
  // these ports, on any node or address. Members keep a port that they already have.
  base::Task<> requireOpen(labels::PortRequest wanted) const;
};

}  // namespace services
