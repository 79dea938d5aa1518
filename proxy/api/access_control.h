#pragma once

// What a client's request passes between the gate and its handler: the decision on its credential,
// the way to a node of its environment, the allow-list, and the audit log.

#include <map>
#include <memory>
#include <string>

#include "access/audit/log.h"
#include "access/auth/module.h"
#include "proxy/api/local_api.h"
#include "proxy/guard/request_guard.h"
#include "proxy/http/gate.h"
#include "proxy/http/request_summary.h"

namespace proxy {

class AccessControl {
 public:
  // All must outlive it.
  struct Deps {
    catalog::Context& context;
    auth::Module& auth;
    audit::Log& audit;
    LocalApi& local;
    RequestGuard& guard;
  };
  explicit AccessControl(Deps deps) : deps_(deps) {}
  // Looks up the permission of each route once. The routes must outlive it.
  void classify(std::span<const Route> routes);

  // For a connection that has completed the handshake of a tcp:// listener.
  auth::Credential credentialOf(const base::TlsPeer& peer) const;

  // Calls `handle` if the request is allowed and for this environment, and forwards it if it is for
  // another. Throws base::ApiError for a refusal. `handle` reads the request's parameters, and
  // calls guard().
  base::Task<> serve(Exchange& exchange, Passage passage, const RequestGuard::Handle& handle);
  // Applies the allow-list, writes the first entry of the audit log, and calls `handle`.
  base::Task<> guard(Exchange& exchange, RouteMatch match, const RequestGuard::Handle& handle);

  // HTTP/2 cannot be inspected or forwarded, so it is only for admins of this environment. The
  // result closes the connection when the role ends. `other` is the last route. Throws
  // base::ApiError.
  std::unique_ptr<auth::Gatekeeper::Watch> admitHttp2(Exchange& exchange, const RouteMatch& other);

  // Counts the connection against its user's limits. Throws base::ApiError (429).
  void takeSeat(Exchange& exchange, const std::string& holder);

  // Writes the outcome of a request to the audit log.
  void finished(Exchange& exchange, const RequestSummary& request);

  base::Task<> whoami(Exchange& exchange, RouteMatch match);

 private:
  base::Task<> decideAndServe(Exchange& exchange, Passage passage,
                              const RequestGuard::Handle& handle);
  auth::Decision decide(Exchange& exchange, const RouteMatch& match);
  void checkOrigin(const Exchange& exchange) const;
  void checkProtocol(const Exchange& exchange, const RouteMatch& match) const;
  std::unique_ptr<auth::Gatekeeper::Watch> watch(Exchange& exchange, const auth::Decision& decision,
                                                 const RouteMatch& match);
  base::Task<> forward(Exchange& exchange, RouteMatch match);
  base::Task<> auditAndHandle(Exchange& exchange, RouteMatch match,
                              const RequestGuard::Handle& handle);
  audit::Entry entryFor(Exchange& exchange, const Route& route) const;

  Deps deps_;
  std::vector<auth::ActionRule> rules_;                     // by the index of the route
  std::map<std::string, std::weak_ptr<BodyBudget>> seats_;  // by user; each connection owns a share
};

}  // namespace proxy
