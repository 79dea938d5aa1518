#pragma once

// Who answers a request: by its row in the route table, and by who asks where.

#include <string>
#include <string_view>

#include "cluster/agent/environment_view.h"
#include "cluster/catalog/api_versions.h"
#include "cluster/causality.h"
#include "proxy/api/local_api.h"
#include "proxy/api/routes.h"
#include "proxy/http/exchange.h"
#include "proxy/http/gate.h"
#include "proxy/http/route.h"

namespace proxy {

class Api {
 public:
  // All must outlive it.
  Api(const cluster::EnvironmentView& nodes, cluster::Causality& causality, LocalApi& local,
      catalog::ApiVersions& apiVersions, Handlers handlers, const catalog::ApiRoutes& registered);

  AccessControl& accessControl() const { return std::get<AccessControl&>(handlers_.all); }

  // Every route. The last one takes what no other does.
  std::span<const Route> routes() const { return routes_; }

  // Brings the principal up to date before each request: a node may be removed while it is
  // connected.
  void authenticate(Exchange& exchange) const;
  // Of our engine's API; empty while the engine is not there.
  std::string_view engineVersion() const { return local_.engineVersion(); }

  // Answers the request whose head `exchange` holds, which has passed the gate. Throws when either
  // side breaks off.
  base::Task<> serve(Exchange& exchange, Passage passage);

  bool isClustered() const { return nodes_.clustered(); }
  // For a build that reaches the engine over HTTP/2; see BuildCalls::grpcOptions().
  RelayOptions grpcOptions(Exchange& exchange) const {
    return std::get<BuildCalls&>(handlers_.all).grpcOptions(exchange);
  }

  // Answers with Docker's error body. `close`: and ends the connection.
  base::Task<> fail(Exchange& exchange, int status, std::string message, bool close);

 private:
  base::Task<> serveClient(Exchange& exchange, Passage passage);
  bool hasParameters(const RouteMatch& match) const;
  base::Task<RouteMatch> readParameters(Exchange& exchange, RouteMatch route);
  base::Task<> handle(Exchange& exchange, RouteMatch match);
  // A node's request that says what the node has seen: we see that before we act.
  base::Task<> handleSeen(Exchange& exchange, RouteMatch match, std::string seen);

  const cluster::EnvironmentView& nodes_;
  cluster::Causality& causality_;
  LocalApi& local_;
  catalog::ApiVersions& apiVersions_;
  Handlers handlers_;
  std::vector<Route> routes_;
};

}  // namespace proxy
