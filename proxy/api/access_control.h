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

  // Returns true for an administrator's socket and this node's environment, if nothing is audited.
  // Such a request needs none of the following steps, which Api::serveClient() lists.
  bool admitsAtOnce(Exchange& exchange, const Passage& passage) const;

  struct Authorization {
    bool isForAnotherEnvironment = false;
    std::unique_ptr<auth::Gatekeeper::Watch> watch = {};  // ends the request when its role ends
  };
  // Checks the credential and the role, and sets the principal. Throws base::ApiError.
  Authorization authorize(Exchange& exchange, Passage passage);
  // Relays the request to a node of its environment.
  base::Task<> forward(Exchange& exchange, RouteMatch match);
  // Returns the route of the request as it was checked; see RequestGuard::admit().
  base::Task<RouteMatch> applyAllowList(Exchange& exchange, RouteMatch match);
  // Writes the request's first entry. If that fails, it throws base::ApiError for a non-admin.
  void writeAuditEntry(Exchange& exchange, const RouteMatch& match);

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
  auth::Decision decide(Exchange& exchange, const RouteMatch& match);
  void checkOrigin(const Exchange& exchange) const;
  void checkProtocol(const Exchange& exchange, const RouteMatch& match) const;
  std::unique_ptr<auth::Gatekeeper::Watch> watch(Exchange& exchange, const auth::Decision& decision,
                                                 const RouteMatch& match);
  audit::Entry entryFor(Exchange& exchange, const Route& route) const;

  Deps deps_;
  std::vector<auth::ActionRule> rules_;                     // by the index of the route
  std::map<std::string, std::weak_ptr<BodyBudget>> seats_;  // by user; each connection owns a share
};

}  // namespace proxy
