#pragma once

// Blocks the cloud provider's metadata server for containers while this node's environment has
// non-admins and lacks the exception cloud-metadata. It has a table of its own, so that it also
// works without overlay networks, and the table stays while droverd is down.

#include <optional>
#include <string>

#include "cluster/catalog/context.h"
#include "overlay/datapath/data_path.h"

namespace overlay {

class CloudMetadata {
 public:
  // `context` must outlive it, and `dataPath` must not call it after it is destroyed.
  CloudMetadata(catalog::Context& context, DataPath& dataPath, const Kernel& kernel);

 private:
  bool isWanted() const;
  base::Task<> reconcile();

  const catalog::Context& context_;
  const std::function<void(const RuleTable&)> putTable_;
  std::optional<bool> isBlocked_;  // in the kernel; unknown at the start
  std::string error_;
  catalog::Controller controller_;
};

}  // namespace overlay
