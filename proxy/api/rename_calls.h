#pragma once

// POST /containers/{id}/rename: the name is claimed from the cluster before the engine is asked.

#include "proxy/api/api_context.h"
#include "proxy/api/object_calls.h"
#include "workloads/orchestrator/names/name_claims.h"

namespace proxy {

class RenameCalls {
 public:
  // What it is made of; all must outlive it.
  struct Parts : ApiContext {
    orchestrator::NameClaims& names;
    ObjectCalls& objects;
  };
  explicit RenameCalls(Parts parts) : parts_(parts) {}

  base::Task<> rename(Exchange& exchange, RouteMatch match);

 private:
  Parts parts_;
};

}  // namespace proxy
