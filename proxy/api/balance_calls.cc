#include "proxy/api/balance_calls.h"

#include <utility>

#include "access/allowlist/containers.h"
#include "access/allowlist/inspections.h"
#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/unprotected.h"
#include "docker/merge_json.h"
#include "docker/query.h"
#include "proxy/guard/predecessor_check.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "workloads/orchestrator/create/container_clone.h"
#include "workloads/services/store/protected_ports.h"

namespace proxy {
namespace {

constexpr size_t maxChanges = 64 * 1024;  // bytes

struct CloneOriginal {
  explicit CloneOriginal(const std::string& inspection) {
    const rapidjson::Document inspected = base::parseJson(inspection);
    id = base::text(inspected, "Id");
    name = std::string(base::text(inspected, "Name")).erase(0, 1);
    spec = catalog::specOf(id, inspection).value_or("");
  }

  std::string id, name, spec;
};

// Throws base::ApiError.
orchestrator::CreateOrder cloneOrder(const CloneOriginal& from, std::string_view query,
                                     std::string_view changes) {
  const std::string& original = from.name;
  std::optional<std::string> body = orchestrator::cloneRequest(from.spec, original, changes);
  if (!body)
    throw base::ApiError(400, R"(the changes must be a JSON object, such as {"Image": "web:2"})");
  orchestrator::CreateOrder order;
  order.name = docker::parseQuery(query).value("name");
  if (order.name.empty()) order.name = original + "-clone";
  order.target = "/containers/create?name=" + base::encodeQueryValue(order.name);
  order.headers = "Content-Type: application/json\r\n";
  order.balances = true;
  order = orchestrator::withBody(std::move(order), *body);
  if (order.asked.policy.isTask)
    throw base::ApiError(
        409, "container " + original +
                 " is a service task; clone its service with \"docker drover service clone\"");
  return order;
}

}  // namespace

base::Task<orchestrator::CreateOrder> BalanceCalls::memberOrder(std::string inspection,
                                                                std::string query,
                                                                std::string changes) const {
  const catalog::Restrictions& restrictions = parts_.restrictions;
  CloneOriginal original(inspection);
  co_await catalog::requireUnprotected(restrictions, allowlist::Reference::Kind::container,
                                       original.id);
  cloneOrder(original, query, changes);  // refuses a task while the spec has its labels
  original.spec = orchestrator::withoutAdditions(original.spec, restrictions.rules);
  orchestrator::CreateOrder order = cloneOrder(original, query, changes);
  allowlist::Verdict verdict = allowlist::checkContainer(order.request.body(), restrictions.rules);
  if (!verdict.isAllowed()) throw base::ApiError(403, verdict.refusal);
  order = orchestrator::withBody(std::move(order), verdict.body);
  const docker::LabelPairs labels = order.request.labels();
  std::vector<std::string> groups = allowlist::groupsOf({labels.begin(), labels.end()});
  co_await catalog::requireUnprotected(restrictions, std::move(verdict.references),
                                       std::move(groups));
  parts_.access.requireRoom({.containers = 1});
  co_await parts_.access.admitPorts(services::hostPortsOf(order.request));
  co_await requireUnprotectedPredecessor(restrictions, parts_.index, order);
  orchestrator::markAsMembers(order);
  co_return order;
}

base::Task<> BalanceCalls::clone(Exchange& exchange, RouteMatch match) {
  static constexpr base::GoType anyObject = base::go::object({});
  std::string body = co_await readBody(exchange, maxChanges);
  const std::string changes = understoodObject(body.empty() ? "{}" : body, anyObject);
  const std::string object(match.object);
  catalog::Located located = co_await parts_.locator.find(catalog::Kind::container, object);
  if (!located.node) {
    co_await sendJson(exchange, located.status, parts_.local.commonHeaders(), located.body);
    co_return;
  }
  std::string original = base::decodePath(object).value_or(object);
  catalog::NodeReply inspected =
      co_await parts_.nodeClient.inspect(*located.node, std::move(original));
  if (!inspected.done) throw base::ApiError(catalog::refusalOf(inspected).code(), inspected.why());
  orchestrator::CreateOrder order;
  if (exchange.principal.isAdmin()) {
    order = cloneOrder(CloneOriginal(inspected.body), match.query, changes);
  } else {
    order = co_await memberOrder(inspected.body, std::string(match.query), changes);
  }
  const std::string name = order.name;
  orchestrator::ContainerCreate::Created created =
      co_await parts_.creation.create(std::move(order), exchange.upstream);
  created.refusal.throwIfFailed();
  // An earlier container of that name may have left its weight.
  if (created.reply.status == 201 &&
      parts_.store.get(ingress::weightsKind).value_or(ingress::Weights()).contains(name)) {
    api::WeightChanges none{{name, std::nullopt}};
    co_await parts_.ingress.changeWeights(std::move(none));
  }
  co_await sendAnswer(exchange, created.reply.status, created.reply.head, created.reply.body);
}

}  // namespace proxy
