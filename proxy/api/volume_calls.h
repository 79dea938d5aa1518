#pragma once

// Calls about one volume, of which the cluster has one by each name: it is made where the client
// asks, unless it is there already, and is shown with its node.

#include <string>

#include "cluster/catalog/held_claim.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/api_context.h"
#include "proxy/api/object_calls.h"
#include "storage/requests.h"
#include "storage/views.h"
#include "workloads/volumes/volume_claims.h"

namespace proxy {

class VolumeCalls {
 public:
  // All must outlive it. Bodies may have `maxBody` bytes.
  struct Parts : ApiContext {
    volumes::VolumeClaims& claims;
    ObjectCalls& objects;
    AllNodes& all;
    const storage::Site& storage;
    storage::Requests& storageRequests;
  };
  explicit VolumeCalls(Parts parts) : parts_(parts) {}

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
  base::Task<> inspectOn(Exchange& exchange, cluster::Node node, std::string ifMissing);
  base::Task<catalog::Located> holder(std::string object);
  base::Task<> makeOn(Exchange& exchange, cluster::Node node, std::string body,
                      volumes::VolumeClaims::Claim claim, std::string adoption);
  base::Task<bool> removePerNode(Exchange& exchange, std::string object);

  Parts parts_;
};

}  // namespace proxy
