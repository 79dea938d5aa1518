#pragma once

// Compose's stop, removal and start of a container that is replaced without downtime
// (workloads/rollouts). The requests of other clients act on exactly the container that they name.
// Any client's stop, removal or start cancels the image watch's update of a container.

#include "proxy/api/api_context.h"
#include "workloads/rollouts/rollouts.h"

namespace proxy {

class RolloutCalls {
 public:
  // All must outlive it.
  struct Parts : ApiContext {
    orchestrator::NameClaims& names;
    const orchestrator::Successors& successors;
    rollouts::Rollouts& rollouts;
  };
  explicit RolloutCalls(Parts parts) : parts_(parts) {}

  // Cancels the watch's update of the container on `node`, or waits for it if it is too late for
  // that. Returns true in that case, and the caller has to look for the container again.
  base::Task<bool> endUpdate(RouteMatch match, cluster::Node node);
  // `node` has the container. Returns false if the caller has to serve the request.
  base::Task<bool> serve(Exchange& exchange, RouteMatch match, cluster::Node node);
  // For a request that copies files into a container.
  base::Task<> noteUpload(const Exchange& exchange, RouteMatch match);

 private:
  base::Task<> start(Exchange& exchange, RouteMatch match, cluster::Node node, std::string id);

  Parts parts_;
};

}  // namespace proxy
