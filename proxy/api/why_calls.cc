#include "proxy/api/why_calls.h"

#include <algorithm>

#include "access/allowlist/blanking.h"
#include "base/api_error.h"
#include "base/host_addresses.h"
#include "base/wall_clock.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/leadership.h"
#include "cluster/catalog/unprotected.h"
#include "docker/query.h"
#include "labels/decode.h"
#include "operations/diagnosis/container_steps.h"
#include "operations/diagnosis/placement_sentence.h"
#include "operations/diagnosis/service_steps.h"
#include "proxy/http/respond.h"
#include "workloads/services/store/dependencies.h"

namespace proxy {
namespace {

constexpr size_t maxProbedBackends = 5;
constexpr base::milliseconds backendTimeout(1'000);

}  // namespace

base::Task<> WhyCalls::explain(Exchange& exchange, RouteMatch match) {
  const std::string target = docker::parseQuery(match.query).value("target");
  if (target.empty())
    throw base::ApiError(400, "the parameter target must name a container, a service or a URL");
  const services::Service* service = parts_.services.service(target).object;
  const catalog::ContainerIndex::Entry* container = parts_.index.find(target).entry;
  const bool isContainerName = !parts_.index.named(target).empty();
  const catalog::Role role = exchange.principal.role;
  Explanation explanation;
  if (target.contains("://")) {
    std::optional<diagnosis::Url> url = diagnosis::parseUrl(target);
    if (!url) throw base::ApiError(400, "invalid URL; use the form https://HOST[:PORT][/PATH]");
    explanation = co_await explainUrl(std::move(*url), role);
  } else if (service && (service->asked.name == target || !isContainerName)) {
    explanation = co_await explainService(service->id, role);
  } else if (container) {
    explanation = co_await explainContainer(container->first, role);
  } else {
    throw base::ApiError(404, "No such container or service: " + target +
                                  "; a URL must start with http:// or https://");
  }
  const std::string body = base::encodeJson(shownExplanation(explanation)) + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

// Every non-admin is only a viewer of a protected container.
base::Task<catalog::Role> WhyCalls::roleForContainer(std::string id, catalog::Role role) {
  if (role == catalog::Role::admin) co_return role;
  base::Task<> check = catalog::requireUnprotected(
      parts_.restrictions, allowlist::Reference::Kind::container, std::move(id));
  const base::Status unprotected = co_await base::statusOf(std::move(check));
  co_return unprotected.ok() ? role : catalog::Role::viewer;
}

base::Task<diagnosis::Explanation> WhyCalls::explainContainer(std::string id, catalog::Role role) {
  Explanation explanation{"container", id};
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(id).entry;
  const std::optional<cluster::Node> node =
      entry ? parts_.locator.node(entry->second.owner) : std::nullopt;
  if (!node) co_return explanation;
  if (!entry->second.names.empty()) explanation.name = entry->second.names.front();
  const std::string* service =
      catalog::findLabel(entry->second.labels, services::label::serviceName);
  std::string reason = service ? "it is a task of service " + *service : "";

  catalog::NodeReply inspected;
  if (node->up) inspected = co_await parts_.nodeClient.inspect(*node, id);
  if (!inspected.done) {
    const std::string cause = node->up ? " does not respond: " + inspected.why() : " is down";
    explanation.steps.push_back(diagnosis::failure(
        "node", "its node " + node->name + cause,
        "restore the node; \"docker drover what-if\" shows whether the container can move"));
    co_return explanation;
  }
  if (reason.empty()) reason = co_await placementReason(*node, id);
  explanation.steps.push_back(
      diagnosis::ok("placement", diagnosis::placementSentence(node->name, reason)));
  role = co_await roleForContainer(id, role);
  std::string inspection = co_await parts_.containers.withClusterState(inspected.body);
  if (role < catalog::Role::member) inspection = allowlist::blanked(inspection);
  diagnosis::append(explanation.steps, diagnosis::containerSteps(inspection));

  labels::Policy policy = labels::decode(catalog::specOf(id, inspected.body).value_or("{}")).policy;
  policy.replaces = id;
  if (!policy.isTask)
    explanation.placement = parts_.scheduler.place(policy, explanation.name, true);
  if (!explanation.hasFailed() || role < catalog::Role::operator_) co_return explanation;
  const catalog::NodeReply logs = co_await parts_.nodeClient.get(
      *node, "/containers/" + id + "/logs?stdout=1&stderr=1&tail=5", catalog::lookupTimeout);
  if (logs.done) explanation.logs = diagnosis::logLines(logs.body);
  co_return explanation;
}

base::Task<std::string> WhyCalls::placementReason(cluster::Node node, std::string id) {
  std::string reason;
  if (node.self) {
    reason = parts_.placements.find(id);
  } else {
    const catalog::NodeReply reply =
        co_await parts_.nodeClient.get(node, "/drover/v1/placements/" + id, catalog::lookupTimeout);
    reason = base::text(base::parseJson(reply.body), "Reason");
  }
  if (reason.empty()) reason = "no placement decision is recorded for it";
  co_return reason;
}

base::Task<diagnosis::Explanation> WhyCalls::explainService(std::string id, catalog::Role role) {
  const services::Service& service = *parts_.services.service(id).object;
  diagnosis::ServiceFacts facts{service, parts_.services.tasksOf(id),
                                services::awaitedBy(service, parts_.services, base::wallTime()),
                                catalog::hasQuorum(parts_.nodes)};
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    facts.nodeNames.emplace(each.id.text(), each.name);
    if (!each.up) facts.downNodes.emplace(each.id.text());
  }
  diagnosis::ServiceSteps found = diagnosis::serviceSteps(facts);
  Explanation explanation{"service", service.asked.name, std::move(found.steps)};

  services::Task task = found.culprit ? *found.culprit : services::Task();
  labels::Policy policy = parts_.tasks.policyOf(service, task);
  policy.replaces = task.container;
  explanation.placement =
      parts_.scheduler.place(policy, services::nameOf(task, service.asked.name), true);
  // The scheduler does not know that a task must stay with its volume.
  if (diagnosis::waitsForVolume(task)) explanation.placement = {};
  if (task.container.empty()) co_return explanation;

  // The container knows more than its task: an OOM kill, the output of a probe, and the logs.
  Explanation container = co_await explainContainer(task.container, role);
  explanation.logs = std::move(container.logs);
  // After a failed health check, the exit status only shows that droverd has stopped it.
  if (explanation.steps.back().check == "health")
    std::erase_if(container.steps, [](const auto& each) { return each.check != "health"; });
  if (!container.steps.empty() && container.steps.back().severity != diagnosis::Severity::ok)
    explanation.steps.back() = container.steps.back();
  co_return explanation;
}

base::Task<diagnosis::Explanation> WhyCalls::explainUrl(diagnosis::Url url, catalog::Role role) {
  // The host's resolver is used, because a client on this network would use the same one.
  const std::vector<std::string> resolved = co_await base::addressesOfHost(parts_.loop, url.host);
  std::vector<std::string> addresses;
  for (const cluster::Node& each : parts_.nodes.nodes()) addresses.push_back(each.address);
  std::ranges::sort(addresses);
  Explanation explanation{"url", url.host + ":" + std::to_string(url.port) + url.path};
  explanation.steps.push_back(diagnosis::dnsStep(url, resolved, addresses));

  Explanation publisher = co_await explainPublisher(url.port, role);
  if (publisher.name.empty()) {
    const ingress::Balancer& balancer = parts_.balancer;
    diagnosis::append(explanation.steps,
                      diagnosis::routeSteps(
                          url, {balancer.currentPlan(), balancer.containers(), balancer.done()}));
    diagnosis::Finding& last = explanation.steps.back();
    if (last.check == "backends" && last.severity == diagnosis::Severity::ok)
      co_await probeBackends(*diagnosis::routeFor(url, balancer.currentPlan()), last);
    co_return explanation;
  }
  explanation.steps.push_back(diagnosis::ok(
      "entry point",
      publisher.kind + " " + publisher.name + " publishes port " + std::to_string(url.port)));
  diagnosis::append(explanation.steps, std::move(publisher.steps));
  explanation.logs = std::move(publisher.logs);
  co_return explanation;
}

// A wrong port label shows in no state, so this connects as HAProxy does. It sends no request.
base::Task<> WhyCalls::probeBackends(ingress::Route route, diagnosis::Finding& step) {
  std::vector<std::string> closed;
  size_t probed = 0;
  for (const ingress::Server& server : route.servers) {
    const catalog::ContainerIndex::Entry* entry = parts_.index.find(server.container).entry;
    if (!entry || entry->second.names.empty() || server.weight == 0 || probed == maxProbedBackends)
      continue;
    probed++;
    std::string name = entry->second.names.front();
    try {
      co_await base::Stream::connectTcp(parts_.loop, server.address, server.port, backendTimeout);
    } catch (const base::StreamError&) {
      closed.push_back(std::move(name));
    }
  }
  if (!closed.empty())
    step = diagnosis::closedPortStep(route.service.port, closed, closed.size() == probed);
}

// A published port takes precedence over the load balancer's. The name is empty if there is none.
base::Task<diagnosis::Explanation> WhyCalls::explainPublisher(uint16_t port, catalog::Role role) {
  std::string service, container;
  for (const auto& [id, each] : parts_.services.services()) {
    for (const services::ServicePort& published : each.ports) {
      if (published.published == port && published.protocol == "tcp") service = id;
    }
  }
  if (!service.empty()) co_return co_await explainService(std::move(service), role);
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      for (const catalog::HostPort& published : entry->second.ports) {
        if (published.port == port && published.protocol == "tcp") container = id;
      }
    }
  }
  if (container.empty()) co_return Explanation();
  co_return co_await explainContainer(std::move(container), role);
}

}  // namespace proxy
