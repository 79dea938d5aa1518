#pragma once

// Keeps the steps of a preview's build from the cloud's metadata server. The steps run on the
// engine's default bridge, and the engine does not report their addresses. While such a build runs,
// only the bridge's containers may therefore reach that server.

#include "base/scope_guard.h"
#include "cluster/catalog/context.h"
#include "overlay/datapath/data_path.h"

namespace overlay {

class PreviewBuilds {
 public:
  // Both must outlive it.
  PreviewBuilds(catalog::Context& context, DataPath& dataPath);

  // Returns when the rules are in the kernel, where they stay until the guard is destroyed. Throws
  // base::ApiError with status 503 if they cannot be applied.
  base::Task<base::ScopeGuard> confine();

 private:
  base::Task<> reconcile();

  const catalog::Context& context_;
  DataPath& dataPath_;
  size_t builds_ = 0;
  std::string error_;  // of the last pass
  catalog::Controller controller_;
};

}  // namespace overlay
