#pragma once

// What clients ask of a global container, done to its copies, too: start, stop, restart, kill,
// pause, unpause, update and remove. The original comes first; if it says no, nothing happens to
// the copies. The client gets the original's answer when all copies have answered; what went wrong
// with those is logged, and told where the answer has Warnings.

#include <string>

#include "base/status.h"
#include "proxy/api/api_context.h"
#include "proxy/api/compose_client.h"
#include "proxy/api/object_calls.h"
#include "proxy/api/rollout_calls.h"
#include "workloads/orchestrator/global/global_plan.h"
#include "workloads/orchestrator/names/name_claims.h"
#include "workloads/services/store/service_directory.h"

namespace proxy {

class GlobalCalls {
 public:
  // What it is made of; all must outlive it.
  struct Parts : ApiContext {
    orchestrator::NameClaims& names;
    ObjectCalls& objects;
    CancelledStops& stops;
    const services::ServiceDirectory& services;
    RolloutCalls& rollouts;
  };
  explicit GlobalCalls(Parts parts) : parts_(parts) {}

  // POST /containers/{id}/start and what else changes a container; one without copies is changed
  // where it is.
  base::Task<> change(Exchange& exchange, RouteMatch match);

  // Whether the request changes a container that has copies.
  bool concerns(const RouteMatch& match) const;
  // Answers such a request, whose container this node has.
  base::Task<> handle(Exchange& exchange, RouteMatch match, cluster::Node node);

 private:
  struct Answered {
    std::string node;  // name
    base::Status done;
  };
  std::optional<orchestrator::GlobalGroup> groupOf(std::string_view object) const;
  base::Task<> apply(orchestrator::GlobalMember copy, base::HttpCall call, docker::Effect effect,
                     Answered& answered);
  void wasRemoved(const orchestrator::GlobalMember& member);

  Parts parts_;
};

}  // namespace proxy
