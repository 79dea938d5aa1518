#pragma once

// The routes under /drover/join-tokens: join tokens with an expiry time and a number of uses.

#include "catalog/object_store.h"
#include "cluster/agent/agent.h"
#include "docker/local_engine.h"
#include "proxy/http/route.h"

namespace proxy {

class JoinTokenCalls {
 public:
  // All must outlive it.
  JoinTokenCalls(docker::LocalEngine& local, const cluster::Agent& agent,
                 catalog::ObjectStore& store)
      : local_(local), agent_(agent), store_(store) {}

  base::Task<> create(Exchange& exchange, RouteMatch match);
  base::Task<> list(Exchange& exchange, RouteMatch match);
  base::Task<> remove(Exchange& exchange, RouteMatch match);

 private:
  base::Task<> eraseExpired(int64_t now);

  docker::LocalEngine& local_;
  const cluster::Agent& agent_;
  catalog::ObjectStore& store_;
};

}  // namespace proxy
