#include "proxy/api/create_calls.h"

#include <charconv>
#include <string>
#include <utility>

#include "base/offload.h"
#include "base/url.h"
#include "labels/update_labels.h"
#include "proxy/guard/joined_namespaces.h"
#include "proxy/guard/predecessor_check.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "workloads/apps/port_checks.h"
#include "workloads/apps/second_writers.h"
#include "workloads/orchestrator/create/create_headers.h"
#include "workloads/rollouts/overlap_rules.h"
#include "workloads/scheduler/placement_answers.h"
#include "workloads/services/store/protected_ports.h"

namespace proxy {
namespace {

// Returns whether the container serves a route that has the name of one of these.
bool isBackendOf(const labels::Routes& routes, const std::string& container,
                 const ingress::Balancer& balancer) {
  return std::ranges::any_of(balancer.routeStatuses(), [&](const ingress::RouteStatus& each) {
    const std::string name = each.name.substr(0, each.name.find('@'));
    return each.route && std::ranges::count(routes.routers, name, &labels::Router::name) > 0 &&
           std::ranges::count(each.route->servers, container, &ingress::Server::container) > 0;
  });
}

}  // namespace

base::Task<> CreateCalls::create(Exchange& exchange, RouteMatch match) {
  try {
    co_await place(exchange, match);
  } catch (const base::ApiError&) {
    parts_.stops.createFailed(exchange);
    throw;
  }
  if (exchange.status != 201) parts_.stops.createFailed(exchange);
}

// The next version of a container may run beside it for a while, and the labels of other programs
// only draw warnings.
void CreateCalls::checkRoutes(orchestrator::CreateOrder& order) const {
  const labels::Policy& policy = order.asked.policy;
  const auto isOfOwnProject = [&](const std::string& workload) {
    const catalog::ContainerIndex::Entry* other = parts_.index.find(workload).entry;
    const std::string* project =
        other ? catalog::findLabel(other->second.labels, "com.docker.compose.project") : nullptr;
    if (other && other->first == policy.replaces) return true;
    if (!other || (project ? *project : "") != policy.identity.project) return false;
    return project || isBackendOf(order.asked.routes, other->first, parts_.balancer);
  };
  if (!order.asked.routes.refusals.empty() && !policy.isTask)
    throw base::ApiError(400, order.asked.routes.refusals.front());
  const ingress::Balancer& balancer = parts_.balancer;
  if (std::string why = balancer.whyGuardIsAmbiguous(order.asked.routes, isOfOwnProject);
      !why.empty())
    order.asked.warnings.push_back(std::move(why));
  const std::string rival = balancer.rivalOf(order.asked.routes, [](const auto&) { return false; });
  if (rival.empty()) return;
  const std::string foreign = balancer.rivalOf(order.asked.routes, isOfOwnProject);
  if (foreign.empty() && !policy.replaces.empty()) return;
  // A conflict that exists already does not block an update.
  const bool isNew =
      !foreign.empty() &&
      foreign != balancer.rivalOf(balancer.runningRoutesOf(isOfOwnProject), isOfOwnProject);
  if (isNew && std::ranges::any_of(policy.labels, [](const auto& each) {
        return each.first.starts_with("io.drover.lb.");
      }))
    throw base::ApiError(409, foreign);
  order.asked.warnings.push_back(foreign.empty() ? rival : foreign);
}

base::Task<> CreateCalls::admit(orchestrator::CreateOrder& order, bool isAdmin) {
  if (!isAdmin) {
    co_await parts_.access.admitPorts(services::hostPortsOf(order.request));
    co_await requireUnprotectedPredecessor(parts_.access.restrictions(), parts_.index, order);
    orchestrator::markAsMembers(order);
  } else {
    const std::vector<std::string> exposures =
        co_await joinedNamespaceWarnings(parts_.access.restrictions(), parts_.index, order.request);
    order.asked.warnings.insert(order.asked.warnings.end(), exposures.begin(), exposures.end());
  }
  for (std::string& each : parts_.balancer.warningsFor(order.asked.routes))
    order.asked.warnings.push_back(std::move(each));
  checkRoutes(order);
  if (const std::string why =
          rollouts::whyCannotOverlap(order.request, order.asked.policy, parts_.hasOverlayNetworks);
      !why.empty())
    throw base::ApiError(400, why);
  for (const std::string& each : order.asked.policy.networks) {
    if (labels::startsFirst(order.asked.policy.labels) && !parts_.networks.find(each))
      order.asked.warnings.push_back(rollouts::whyTrafficComesEarly(each));
  }
  if (!order.asked.policy.identity.project.empty()) {
    // A container with a bind mount runs on this node, unless a label says otherwise.
    const apps::ClusterContainers containers{parts_.nodes, parts_.index, parts_.records};
    apps::Writer writer = apps::writerOfRequest(order.request);
    if (order.asked.policy.node.empty())
      writer = containers.onNode(std::move(writer), parts_.nodes.self());
    apps::refuseBesideStacks(writer, containers, parts_.services);
  }
  const apps::PortChecks ports{parts_.nodes, parts_.index, parts_.services, parts_.balancer};
  ports.refuseTakenPorts(order.asked.policy);
}

base::Task<> CreateCalls::place(Exchange& exchange, RouteMatch match) {
  orchestrator::CreateOrder order = co_await read(exchange, match);
  if (!order.isSaidToBeJson) {
    co_await refuseContentType(exchange, parts_.local.engine());
    co_return;
  }
  // Compose 2.26 names an external network by its listed ID, which can belong to another node than
  // that of the container to replace.
  if (!order.asked.policy.replaces.empty()) {
    const std::string body = parts_.hostNetworks.withSharedNames(order.request);
    if (body != order.request.body()) order = orchestrator::withBody(std::move(order), body);
  }
  co_await admit(order, exchange.principal.isAdmin());
  if (exchange.seesOneNode) order.asked.policy.node = parts_.creation.ownNode();
  orchestrator::ContainerCreate::Created created =
      co_await parts_.creation.create(std::move(order), exchange.upstream);
  if (!created.refusal.ok()) {
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(created.refusal));
    co_return;
  }
  const base::HttpReply& reply = created.reply;
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
}

base::Task<> CreateCalls::createOnHost(Exchange& exchange, RouteMatch match) {
  constexpr std::chrono::minutes createTimeout(5);
  if (!parts_.policyGate.guardsHost()) co_return co_await parts_.local.passThrough(exchange, match);
  std::string body = co_await readBody(exchange, parts_.maxBody);
  co_await parts_.policyGate.checkOnHost(body);
  base::HttpCall call =
      passedOn(exchange.request(), std::move(body), createTimeout, parts_.maxBody);
  const catalog::NodeReply reply = co_await parts_.nodeClient.change(
      catalog::NodeClient::here(), std::move(call), match.route().effect, std::string());
  reply.throwFault();
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
}

base::Task<> CreateCalls::createHere(Exchange& exchange, RouteMatch match) {
  orchestrator::CreateOrder order = co_await read(exchange, match);
  orchestrator::decodeWithoutAskedImage(order);
  if (std::optional<std::string_view> replaced =
          exchange.request().find(orchestrator::replacesHeader))
    order.asked.policy.replaces = *replaced;
  order.token = exchange.request().find(orchestrator::reservationHeader).value_or("");
  order.reason =
      base::decodeQueryValue(exchange.request().find(orchestrator::reasonHeader).value_or(""))
          .value_or("");
  order.leaveToEngine = exchange.request().find(orchestrator::leaveToEngineHeader) == "1";
  orchestrator::CreateAttempt made;
  if (isOfFormerDriver(exchange.request())) {
    made.refuse("term", "another node is now the leader");
  } else {
    made = co_await parts_.here.create(order);
  }
  if (made.refusedBy.empty()) {
    co_await sendAnswer(exchange, made.reply.status, made.reply.head, made.reply.body);
    co_return;
  }
  std::string common = parts_.local.commonHeaders();
  common.append(orchestrator::refusedHeader).append(": ").append(made.refusedBy).append("\r\n");
  co_await sendJson(exchange, 409, common, made.reply.body);
}

bool CreateCalls::isOfFormerDriver(const base::Head& request) const {
  std::string_view given = request.find(orchestrator::termHeader).value_or("");
  uint64_t term = 0;
  std::from_chars(given.data(), given.data() + given.size(), term);
  return term > 0 && term < parts_.services.term();
}

base::Task<> CreateCalls::explain(Exchange& exchange, RouteMatch match) {
  orchestrator::CreateOrder order = co_await read(exchange, match);
  std::vector<std::string> warnings = order.asked.warnings;
  orchestrator::ContainerCreate::Explained explained =
      co_await parts_.creation.explain(std::move(order));
  if (!explained.refusal.ok()) {
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(explained.refusal));
    co_return;
  }
  std::string answer = base::encodeJson(scheduler::explanation(explained.placement, warnings));
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), answer);
}

base::Task<orchestrator::CreateOrder> CreateCalls::read(Exchange& exchange, RouteMatch match) {
  orchestrator::CreateOrder head = orchestrator::readHead(exchange.request(), match.query);
  head.balances = parts_.balances;
  std::string body = co_await readBody(exchange, parts_.maxBody);
  head.isSaidToBeJson = isSaidToBeJson(exchange.request(), body);
  if (body.size() < orchestrator::longBody) co_return orchestrator::withBody(std::move(head), body);
  auto work = [head = std::move(head), body = std::move(body)]() mutable {
    return orchestrator::withBody(std::move(head), body);
  };
  orchestrator::CreateOrder order = co_await base::offload(parts_.loop, std::move(work));
  co_return order;
}

}  // namespace proxy
