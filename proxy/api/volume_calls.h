#pragma once

// Calls about one volume, of which the cluster has one by each name: it is made where the client
// asks, unless it is there already, and is shown with its node.

#include <string>
#include <vector>

#include "base/task.h"
#include "catalog/held_claim.h"
#include "catalog/locator.h"
#include "catalog/node_client.h"
#include "cluster/nodes.h"
#include "cluster/records.h"
#include "docker/local_engine.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/object_calls.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"
#include "volumes/volume_claims.h"

namespace proxy {

class VolumeCalls {
 public:
  // All must outlive it. Bodies may have `maxBody` bytes.
  VolumeCalls(docker::LocalEngine& local, const cluster::Nodes& nodes,
              const cluster::Records& records, const catalog::ContainerIndex& index,
              catalog::Locator& locator, volumes::VolumeClaims& claims, ObjectCalls& objects,
              AllNodes& all, size_t maxBody)
      : local_(local),
        nodeClient_(local),
        nodes_(nodes),
        records_(records),
        index_(index),
        locator_(locator),
        claims_(claims),
        objects_(objects),
        all_(all),
        maxBody_(maxBody) {}

  // GET /volumes
  base::Task<> list(Exchange& exchange, RouteMatch match);
  // POST /volumes/create
  base::Task<> create(Exchange& exchange, RouteMatch match);
  // GET /volumes/{name}
  base::Task<> inspect(Exchange& exchange, RouteMatch match);
  // PUT and DELETE /volumes/{name}. One that several nodes have, as after a split, is changed on
  // none of them unless it is said on which. A volume that is per node by design is removed on all.
  base::Task<> change(Exchange& exchange, RouteMatch match);

 private:
  base::Task<> inspectOn(Exchange& exchange, cluster::Node node);
  base::Task<catalog::Located> holder(std::string object);
  base::Task<> makeOn(Exchange& exchange, cluster::Node node, std::string body,
                      volumes::VolumeClaims::Claim claim);
  base::Task<bool> removePerNode(Exchange& exchange, std::string object);

  docker::LocalEngine& local_;
  catalog::NodeClient nodeClient_;
  const cluster::Nodes& nodes_;
  const cluster::Records& records_;
  const catalog::ContainerIndex& index_;
  catalog::Locator& locator_;
  volumes::VolumeClaims& claims_;
  ObjectCalls& objects_;
  AllNodes& all_;
  size_t maxBody_;
};

}  // namespace proxy
