#pragma once

// What nearly every handler of the Docker API uses. All of it outlives the handlers.

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/restrictions.h"
#include "cluster/records.h"
#include "proxy/api/local_api.h"

namespace proxy {

struct ApiContext : catalog::Runtime {
  docker::Engine& engine;
  LocalApi& local;
  docker::ContainerListCache& lists;
  catalog::NodeClient nodeClient;
  const cluster::Records& records;
  catalog::ContainerIndex& index;
  catalog::Locator& locator;
  size_t maxBody;  // bytes of a body that has to be parsed
  const catalog::Restrictions& restrictions;
};

}  // namespace proxy
