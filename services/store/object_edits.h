#pragma once

// How clients' changes get into objects of the cluster: an edit is made again when another one was
// faster, and who was answered finds what he did on every node. A new name, or published port, is
// claimed until all nodes know of it.
//
// All of them throw base::ApiError, in dockerd's words.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"
#include "catalog/object_spread.h"
#include "cluster/claim_service.h"
#include "cluster/nodes.h"
#include "cluster/object_service.h"

namespace services {

// As dockerd passes on what its managers refuse. `code`: gRPC's name for it.
[[noreturn]] void refuse(int status, const char* code, const std::string& why);

// Of a new object.
std::string drawnId();

class ObjectEdits {
 public:
  // All must outlive it.
  ObjectEdits(base::Loop& loop, const cluster::Nodes& nodes, cluster::ClaimService& claims,
              cluster::ObjectService& objects, catalog::ObjectSpread& spread)
      : loop_(loop), nodes_(nodes), claims_(claims), objects_(objects), spread_(spread) {}

  // Holds the claim while `work` is under way. `action` is for errors: "update service web".
  base::Task<> claimed(std::string what, std::string action, std::function<base::Task<>()> work);
  base::Task<> create(std::string key, std::string value);
  // Writes what `change` makes of the present version, which `index` tells.
  using Change = std::function<std::string()>;
  base::Task<> edit(std::string key, std::function<uint64_t()> index, Change change);
  base::Task<> erase(std::string key);

 private:
  // The error names the nodes that are down, and those in `silent`.
  [[noreturn]] void throwNoQuorum(const std::string& action,
                                  const std::vector<cluster::NodeId>& silent) const;

  base::Loop& loop_;
  const cluster::Nodes& nodes_;
  cluster::ClaimService& claims_;
  cluster::ObjectService& objects_;
  catalog::ObjectSpread& spread_;
};

}  // namespace services
