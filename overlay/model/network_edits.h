#pragma once

// Changing a network of the cluster while other nodes may change it, too: who comes second does it
// again with what the first has made of it.

#include <functional>
#include <string>

#include "base/loop.h"
#include "base/status.h"
#include "base/task.h"
#include "cluster/nodes.h"
#include "cluster/object_service.h"
#include "overlay/model/network_directory.h"

namespace overlay {

class NetworkEdits {
 public:
  // All must outlive it.
  NetworkEdits(base::Loop& loop, const cluster::Nodes& nodes, cluster::ObjectService& objects,
               const NetworkDirectory& directory)
      : loop_(loop), nodes_(nodes), objects_(objects), directory_(directory) {}

  // `change` may be called several times, and says whether there is anything to change; it may
  // refer to what the caller keeps until the end. Fails if there is no such network, or no majority
  // of the nodes answers: then it says who does not.
  base::Task<base::Status> edit(std::string id, std::function<bool(Network&)> change);

  // "too few nodes answer to ...: db-1, db-2 are silent".
  base::Status tooFew(const std::string& what, const cluster::EditResult& result) const;

 private:
  base::Loop& loop_;
  const cluster::Nodes& nodes_;
  cluster::ObjectService& objects_;
  const NetworkDirectory& directory_;
};

}  // namespace overlay
