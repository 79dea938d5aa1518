#pragma once

// Applies the allow-list and the protection check to the request of a non-admin, before any handler
// sees it. Roles have been checked by then.

#include <memory>

#include "cluster/catalog/context.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"
#include "storage/worker/directory.h"
#include "workloads/services/module.h"

namespace proxy {

class RequestGuard {
 public:
  // All must outlive it. Without `swarmApi`, the engine would serve the routes of swarm mode.
  RequestGuard(catalog::Context& c, overlay::Module& overlay, orchestrator::Module& orchestrator,
               services::Module& services, const storage::Directory& volumes, size_t maxBody,
               bool swarmApi);
  ~RequestGuard();

  // Checks the request, and replaces its target and body with what was checked. It may set
  // Exchange::filterResponse. Throws base::ApiError with status 403 for a refusal. It is also
  // called for an admin while the audit log is on; it then refuses and changes nothing, and only
  // fills in Exchange::audited.
  base::Task<RouteMatch> admit(Exchange& exchange, RouteMatch match);

 private:
  struct Members;
  std::unique_ptr<Members> members_;
};

}  // namespace proxy
