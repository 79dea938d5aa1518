#include "proxy/api/access_control.h"

#include "access/auth/identification.h"
#include "access/auth/routes.h"
#include "docker/version.h"
#include "proxy/http/relay.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

using CredentialKind = auth::Credential::Kind;

// Below it, engines take a new HostConfig with the start of a container.
constexpr std::string_view oldestUserApi = "1.24";
constexpr long maxConnectionsOfUser = 1'000;

bool isServedByAnyNode(const Route& route, const catalog::Principal& principal) {
  return route.reach == Reach::cluster ||
         (route.reach == Reach::clusterForAdmins && principal.isAdmin());
}

}  // namespace

void AccessControl::classify(std::span<const Route> routes) {
  rules_.reserve(routes.size());
  for (const Route& route : routes)
    rules_.push_back(auth::ruleOf(route.action).value_or(auth::ActionRule()));
}

auth::Credential AccessControl::credentialOf(const base::TlsPeer& peer) const {
  return auth::certificateCredential(deps_.auth.site, peer);
}

// A browser adds its cookie and its client certificate to the requests of any page.
void AccessControl::checkOrigin(const Exchange& exchange) const {
  const base::Head& request = exchange.request();
  const std::optional<std::string_view> origin = request.find("Origin");
  if (!origin) return;
  if (exchange.caller.credential.kind == CredentialKind::certificate)
    throw base::ApiError(
        403, "a user's certificate is not accepted from a web page; sign in on web_listen");
  if (exchange.principal.sender == Sender::web && *origin != deps_.auth.site.ownWebUrl() &&
      *origin != "https://" + std::string(request.find("Host").value_or("")))
    throw base::ApiError(
        403, "requests from pages of another origin are not accepted; behind a proxy, set web_url");
}

void AccessControl::checkProtocol(const Exchange& exchange, const RouteMatch& match) const {
  const std::string_view version = match.version;
  if (!version.empty() && docker::isOlderVersion(version, oldestUserApi))
    throw base::ApiError(403, "API versions below 1.24 are only for admins; upgrade the client");
  if (deps_.local.isForeign(version))
    throw base::ApiError(400, "client version " + std::string(version) +
                                  " is not supported. Maximum supported API version is " +
                                  std::string(deps_.local.engineVersion()));
  if (exchange.request().find("Upgrade") && match.route().flow != Flow::hijack)
    throw base::ApiError(403,
                         "only admins may send Upgrade to a route that does not hijack the "
                         "connection; remove the header");
}

void AccessControl::takeSeat(Exchange& exchange, const std::string& holder) {
  std::shared_ptr<BodyBudget> budget = seats_[holder].lock();
  if (!budget) {
    std::erase_if(seats_, [](const auto& each) { return each.second.expired(); });
    budget = std::make_shared<BodyBudget>(exchange.body.most() / 4);
    seats_[holder] = budget;
  }
  exchange.body.limitBy(nullptr);
  if (budget.use_count() > maxConnectionsOfUser) {
    exchange.keepAlive = false;
    throw base::ApiError(429, "a user can have 1000 connections to one node; close some");
  }
  exchange.body.limitBy(std::move(budget));
}

// Sets the principal, also for a request that it refuses.
auth::Decision AccessControl::decide(Exchange& exchange, const RouteMatch& match) {
  const auth::Credential& credential = exchange.caller.credential;
  const auth::Permission permission = rules_[match.index].permission;
  auth::Decision decision = deps_.auth.gatekeeper.decide(credential, exchange.caller.environment,
                                                         permission, match.route().action);
  catalog::Principal& principal = exchange.principal;
  principal.name = auth::holderOf(deps_.auth.site.directory(), credential);
  principal.role = decision.role;
  principal.user = credential.user;
  principal.credential = credential.id;
  principal.environment = decision.environment;
  if (decision.status == 0) return decision;
  // "docker inspect" tries each kind of object, and stops at any error other than 404.
  if (decision.status == 403 && decision.role != catalog::Role::none &&
      match.route().pattern == "/plugins/{name...}/json")
    throw base::ApiError(404, "plugin not found; only admins can see plugins");
  // Docker clients would take 401 for a registry's response, but they send no sessions.
  const bool isBrowser = principal.sender == Sender::web &&
                         credential.kind != CredentialKind::token &&
                         !exchange.request().find("Authorization");
  throw base::ApiError(
      decision.status == 403 && isBrowser && !decision.isCredentialValid ? 401 : decision.status,
      decision.refusal);
}

std::unique_ptr<auth::Gatekeeper::Watch> AccessControl::watch(Exchange& exchange,
                                                              const auth::Decision& decision,
                                                              const RouteMatch& match) {
  // The routes of modules end by themselves, and some of them revoke the caller's own credential.
  if (exchange.caller.credential.kind == CredentialKind::socket || match.route().registered)
    return nullptr;
  return std::make_unique<auth::Gatekeeper::Watch>(
      deps_.auth.gatekeeper, exchange.caller.credential, decision, rules_[match.index].permission,
      match.route().action, [&exchange](const std::string& why) { exchange.stream->cancel(why); });
}

bool AccessControl::admitsAtOnce(Exchange& exchange, const Passage& passage) const {
  const auth::ActionRule& rule = rules_[passage.route.index];
  if (exchange.caller.credential.kind != CredentialKind::socket || !passage.environment.empty() ||
      !exchange.caller.environment.empty() || rule.permission == auth::Permission::anonymous ||
      deps_.audit.isEnabled())
    return false;
  exchange.principal.role = catalog::Role::admin;
  exchange.principal.environment = deps_.context.view.environmentId();
  exchange.isInAuditLog = rule.isAudited;  // see applyAllowList()
  return true;
}

AccessControl::Authorization AccessControl::authorize(Exchange& exchange, Passage passage) {
  if (admitsAtOnce(exchange, passage)) return {};
  const RouteMatch match = passage.route;
  const Route& route = match.route();
  catalog::Principal& principal = exchange.principal;
  const bool isWeb = principal.sender == Sender::web;
  if (!passage.environment.empty()) exchange.caller.environment = std::move(passage.environment);
  if (exchange.showsCredentialPerRequest)
    exchange.caller.credential =
        auth::webCredential(deps_.auth.site, exchange.request(), passage.session);
  if (deps_.audit.isEnabled() && !match.object.empty())
    exchange.audited.emplace("Target", match.object);
  checkOrigin(exchange);

  if (rules_[match.index].permission == auth::Permission::anonymous &&
      (isWeb || route.registered)) {
    if (!isWeb) throw base::ApiError(403, "sign-in is served only on web_listen");
    if (route.registered && !deps_.context.agent.clustered())
      throw base::ApiError(503, "this node is locked or not in a cluster; sign in at another node");
    principal = {Sender::web};
    checkProtocol(exchange, match);
    return {};
  }

  const auth::Decision decision = decide(exchange, match);
  exchange.isStranger = false;
  exchange.admitted();
  if (isWeb || !principal.isAdmin()) {
    for (const std::string_view name : {"Authorization", "Cookie", "HTTP2-Settings"})
      exchange.reader.head().drop(name);
  }
  if (!principal.isAdmin())
    takeSeat(exchange, principal.user.empty() ? principal.credential : principal.user);
  Authorization authorized{decision.environment != deps_.context.view.environmentId() &&
                               !isServedByAnyNode(route, principal),
                           watch(exchange, decision, match)};
  if (!authorized.isForAnotherEnvironment && !principal.isAdmin()) checkProtocol(exchange, match);
  return authorized;
}

base::Task<> AccessControl::forward(Exchange& exchange, RouteMatch match) {
  const std::string name =
      auth::environmentName(deps_.auth.site.directory(), exchange.principal.environment);
  if (exchange.isForwarded)
    throw base::ApiError(503, "this node is no longer in the environment " + name + "; try again");
  if (!deps_.auth.site.directory().environment(exchange.principal.environment))
    throw base::ApiError(404,
                         "the environment of this credential was removed; use another context");
  Caller caller = exchange.caller;
  caller.environment = exchange.principal.environment;
  const std::vector<cluster::Node> all = deps_.context.view.nodesOf(name);
  if (all.empty())
    throw base::ApiError(503, "the environment " + name +
                                  " has no nodes; an admin can add one with \"docker node update "
                                  "--label-add io.drover.environment=" +
                                  name + " NODE\"");
  std::string why = "they are all down";
  const std::vector<cluster::Node> nodes =
      servingNodes(all, caller.credential.id + caller.credential.name);
  for (const cluster::Node& node : nodes) {
    // The relay consumes the request, so the connection has to be there before it begins.
    try {
      std::unique_ptr<base::HttpConnection> connection = co_await node.http->connect(false, false);
      node.http->giveBack(std::move(connection));
    } catch (const base::Unreachable& down) {
      why = down.what();
      continue;
    }
    RelayOptions options;
    options.hijack = match.route().flow == Flow::hijack;
    options.targetPrefix = forwardPrefix;
    options.headers =
        std::string(callerHeader).append(": ").append(encodeCaller(caller)).append("\r\n");
    co_await relay(exchange, *node.http, std::move(options));
    co_return;
  }
  throw base::ApiError(503, "no node of the environment " + name + " can be reached: " + why);
}

base::Task<RouteMatch> AccessControl::applyAllowList(Exchange& exchange, RouteMatch match) {
  const bool isAudited = rules_[match.index].isAudited && deps_.audit.isEnabled();
  // The request that creates the first user turns the log on, and its outcome belongs there.
  exchange.isInAuditLog = rules_[match.index].isAudited;
  // The allow-list is about Docker's routes; those for the whole cluster reach no engine.
  const bool isDockers =
      match.route().reach != Reach::cluster || !match.route().pattern.starts_with("/drover/");
  // The audit log tells what an admin's request has that the allow-list would refuse.
  const bool isChecked =
      isAudited ? deps_.context.agent.clustered() : !exchange.principal.isAdmin();
  if (!isDockers || !isChecked) co_return match;
  co_return co_await deps_.guard.admit(exchange, match);
}

audit::Entry AccessControl::entryFor(Exchange& exchange, const Route& route) const {
  if (exchange.caller.request.empty()) exchange.caller.request = auth::randomHex(8);
  const catalog::Principal& principal = exchange.principal;
  const auth::Credential& credential = exchange.caller.credential;
  audit::Entry entry{
      .request = exchange.caller.request,
      .user = principal.name,
      .credential = credential.id.empty() ? std::string(nameOf(credential.kind)) : credential.id,
      .client = exchange.caller.address,
      .environment = auth::environmentName(deps_.auth.site.directory(), principal.environment),
      .route = std::string(exchange.request().method()).append(" ").append(route.pattern),
      .action = std::string(route.action),
      .details = exchange.audited};
  if (auto target = entry.details.extract("Target")) entry.target = std::move(target.mapped());
  // What an admin does to the whole cluster belongs to no environment. If the handler names one,
  // its owners should see the entry.
  if (principal.isAdmin() && route.reach == Reach::cluster) entry.environment.clear();
  if (auto environment = entry.details.extract("Environment"); environment && principal.isAdmin())
    entry.environment = std::move(environment.mapped());
  return entry;
}

void AccessControl::writeAuditEntry(Exchange& exchange, const RouteMatch& match) {
  if (!exchange.isInAuditLog || !deps_.audit.isEnabled()) return;
  if (!deps_.audit.write(entryFor(exchange, match.route())) && !exchange.principal.isAdmin())
    throw base::ApiError(503,
                         "this node cannot write its audit log, so only admins can make changes; "
                         "ask an admin to free disk space");
}

void AccessControl::finished(Exchange& exchange, const RequestSummary& request) {
  const bool isShown = exchange.caller.credential.kind != CredentialKind::none;
  const bool isDenied =
      !request.error.empty() && (request.status == 403 || (request.status == 401 && isShown));
  // signin/ writes the entries for sign-ins.
  if ((exchange.isInAuditLog || (isDenied && !request.route->action.starts_with("login."))) &&
      deps_.audit.isEnabled()) {
    audit::Entry entry = entryFor(exchange, *request.route);
    entry.decision = isDenied ? audit::Entry::Decision::denied : audit::Entry::Decision::finished;
    // Other errors can quote the request.
    if (isDenied) entry.reason = request.error;
    entry.status = request.status;
    entry.durationMs = std::chrono::round<base::milliseconds>(request.duration).count();
    deps_.audit.write(std::move(entry));
  }
  exchange.isInAuditLog = false;
  exchange.audited.clear();
  exchange.caller.request.clear();
  exchange.caller.environment.clear();
}

std::unique_ptr<auth::Gatekeeper::Watch> AccessControl::admitHttp2(Exchange& exchange,
                                                                   const RouteMatch& other) {
  const auth::Decision decision = decide(exchange, other);
  if (decision.environment != deps_.context.view.environmentId())
    throw base::ApiError(505, "HTTP/2 is not forwarded to another environment");
  if (deps_.audit.isEnabled()) {
    deps_.audit.write(entryFor(exchange, other.route()));
    exchange.isInAuditLog = true;
  }
  return watch(exchange, decision, other);
}

base::Task<> AccessControl::whoami(Exchange& exchange, RouteMatch) {
  const std::string body = base::encodeJson(auth::whoami(
                               deps_.auth.site, exchange.caller.credential, exchange.principal)) +
                           "\n";
  co_await sendJson(exchange, 200, deps_.local.commonHeaders(), body);
}

}  // namespace proxy
