#include "proxy/api/api.h"

#include <optional>
#include <utility>

#include "base/scope_guard.h"
#include "docker/query.h"
#include "proxy/http/parameters.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

// A form of parameters; Go takes 10 MB.
constexpr size_t maxForm = size_t{64} * 1024;

}  // namespace

Api::Api(const cluster::EnvironmentView& nodes, cluster::Causality& causality, LocalApi& local,
         catalog::ApiVersions& apiVersions, Handlers handlers, const catalog::ApiRoutes& registered)
    : nodes_(nodes),
      causality_(causality),
      local_(local),
      apiVersions_(apiVersions),
      handlers_(handlers),
      routes_(routesWith(registered)) {
  accessControl().classify(routes_);
}

void Api::authenticate(Exchange& exchange) const {
  if (!exchange.fromNode) return;
  const std::optional<cluster::NodeId> node = cluster::NodeId::parse(exchange.principal.name);
  exchange.principal.sender = !node                      ? Sender::stranger
                              : nodes_.wasRemoved(*node) ? Sender::removed
                              : nodes_.contains(*node)   ? Sender::node
                                                         : Sender::foreignNode;
}

base::Task<> Api::serve(Exchange& exchange, Passage passage) {
  if (exchange.fromNode) return handle(exchange, passage.route);
  // The shortcut saves about a microsecond, which is a twentieth of a ping.
  if (!hasParameters(passage.route) && accessControl().admitsAtOnce(exchange, passage))
    return handle(exchange, passage.route);
  return serveClient(exchange, std::move(passage));
}

// The steps of a client's request. Each of them throws base::ApiError for a refusal.
base::Task<> Api::serveClient(Exchange& exchange, Passage passage) {
  AccessControl& access = accessControl();
  RouteMatch route = passage.route;
  const base::ScopeGuard reset([&exchange] { exchange.filterResponse = nullptr; });

  const AccessControl::Authorization authorized = access.authorize(exchange, std::move(passage));
  if (authorized.isForAnotherEnvironment) co_return co_await access.forward(exchange, route);
  if (hasParameters(route)) route = co_await readParameters(exchange, route);
  route = co_await access.applyAllowList(exchange, route);
  access.writeAuditEntry(exchange, route);
  co_await handle(exchange, route);
}

bool Api::hasParameters(const RouteMatch& match) const {
  return nodes_.clustered() && match.route().parameters != Parameters::none;
}

// A body that is a form becomes part of the query, so that there is one place to read from, and
// those who hear the call from us read the same.
base::Task<RouteMatch> Api::readParameters(Exchange& exchange, RouteMatch route) {
  base::Head& request = exchange.reader.head();
  if (route.route().parameters == Parameters::form && isForm(request)) {
    std::string form = co_await readBody(exchange, maxForm);
    std::string target = withForm(request.target(), form);
    request.retarget(target);
    for (std::string_view gone : {"Content-Type", "Content-Length", "Transfer-Encoding", "Expect"})
      request.drop(gone);
  }
  route = match(routes_, request.method(), request.target());
  std::string fault = docker::parseQuery(route.query).fault;
  if (!fault.empty()) throw base::HttpError(400, fault);
  co_return route;
}

base::Task<> Api::handle(Exchange& exchange, RouteMatch match) {
  const Answers& answers = match.route().answers;
  if (exchange.fromNode) {
    // The engine's own error would not name this node.
    if (local_.isForeign(match.version)) {
      const cluster::NodeId self = nodes_.self();
      std::string why = apiVersions_.whyNotServed(match.version, &self);
      if (!why.empty()) return fail(exchange, 400, std::move(why), !exchange.reader.bodyDone());
    }
    // Questions are on their own, and the most frequent.
    if (exchange.request().method() == "POST") {
      std::string_view seen = exchange.request().find(cluster::seenHeader).value_or("");
      if (!seen.empty()) return handleSeen(exchange, match, std::string(seen));
    }
    return answers.node(handlers_, exchange, match);
  }
  // A node that serves no environment is still a member of the cluster.
  const bool isClusterWide = match.route().registered && match.route().registered->isClusterWide;
  const cluster::Nodes& scope = isClusterWide ? nodes_.wholeCluster() : nodes_;
  if (!scope.clustered()) return answers.host(handlers_, exchange, match);
  return answers.cluster(handlers_, exchange, match);
}

base::Task<> Api::handleSeen(Exchange& exchange, RouteMatch match, std::string seen) {
  std::optional<cluster::NodeId> node = cluster::NodeId::parse(exchange.principal.name);
  if (node) co_await causality_.catchUp(*node, std::move(seen));
  co_await match.route().answers.node(handlers_, exchange, match);
}

base::Task<> Api::fail(Exchange& exchange, int status, std::string message, bool close) {
  // Whoever passes our answer on need not know that we could not be of use.
  for (const cluster::Node& each : nodes_.nodes()) {
    if (exchange.fromNode && status == 503 && each.self)
      message = "node " + each.name + ": " + message;
  }
  return sendError(exchange, status, local_.commonHeaders(), std::move(message), close);
}

}  // namespace proxy
