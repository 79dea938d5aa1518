#pragma once

// The routes that a host calls to join the cluster. Modules register the routes between members.

#include "cluster/agent/agent.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"

namespace proxy {

class PeerApi {
 public:
  // `agent` must outlive it.
  explicit PeerApi(cluster::Agent& agent) : agent_(agent) {}

  // For who wants to join: what is to be known of the cluster, and being let in.
  base::Task<> describe(Exchange& exchange, RouteMatch match);
  base::Task<> admit(Exchange& exchange, RouteMatch match);
  // Lets the installer test a token by its hash before it changes the host.
  base::Task<> checkJoinToken(Exchange& exchange, RouteMatch match);

 private:
  cluster::Agent& agent_;
};

}  // namespace proxy
