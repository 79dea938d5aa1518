#include "workloads/orchestrator/create/create_order.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/json.h"
#include "cluster/catalog/moving_name.h"
#include "docker/asked_image.h"
#include "docker/joined_ports.h"
#include "docker/query.h"
#include "docker/requested_labels.h"
#include "docker/version.h"
#include "labels/protection_labels.h"
#include "labels/rancher_balancer.h"
#include "workloads/orchestrator/names/name_claims.h"
#include "workloads/orchestrator/names/reserved_names.h"

namespace orchestrator {
namespace {

// Headers of the request that the engine's answer depends on.
std::string passedHeaders(const base::Head& request) {
  std::string headers;
  for (std::string_view name :
       {"Content-Type", "X-Registry-Auth", "X-Registry-Config", "User-Agent"}) {
    if (std::optional<std::string_view> value = request.find(name))
      headers.append(name).append(": ").append(*value).append("\r\n");
  }
  return headers;
}

// The label that means the same as an element of Env, as classic Swarm kept them: of the container
// that is made nothing else would tell what was asked for. An affinity to the container that it
// replaces is left out.
std::string_view labelFor(std::string_view expression) {
  constexpr std::pair<std::string_view, std::string_view> labels[] = {
      {"constraint:", "com.docker.swarm.constraints"},
      {"affinity:", "com.docker.swarm.affinities"},
      {"reschedule:", "com.docker.swarm.reschedule-policies"},
      {"whitelist:", "com.docker.swarm.whitelists"},
  };
  constexpr std::string_view replaced = "affinity:container==";
  constexpr size_t idLength = 64;
  bool isOfOne =
      expression.starts_with(replaced) && expression.size() == replaced.size() + idLength &&
      expression.find_first_not_of("0123456789abcdef", replaced.size()) == expression.npos;
  if (isOfOne) return {};
  for (const auto& [prefix, label] : labels) {
    if (expression.starts_with(prefix)) return label;
  }
  return {};
}

// The list in the label's value, and these.
std::string withExpressions(std::string_view value, const std::vector<std::string>& expressions) {
  base::JsonWriter list;
  list.list();
  rapidjson::Document before = base::parseJson(value);
  if (before.IsArray())
    for (const rapidjson::Value& each : before.GetArray()) list.value(each);
  for (const std::string& each : expressions) list.value(each);
  return list.endList().text();
}

// Instead of those expressions in its environment.
void keepExpressions(docker::CreateRequest& request, const std::vector<size_t>& taken) {
  if (taken.empty()) return;
  std::vector<std::string> env = request.env();
  std::map<std::string, std::vector<std::string>> kept;  // by label
  for (size_t each : taken) {
    std::string_view label = each < env.size() ? labelFor(env[each]) : std::string_view();
    if (!label.empty())
      kept[std::string(label)].push_back(env[each].substr(env[each].find(':') + 1));
  }
  std::map<std::string, std::string> given;
  for (auto& [key, value] : request.labels()) {
    if (kept.contains(key)) given[key] = std::move(value);
  }
  for (const auto& [label, expressions] : kept)
    request.setLabel(label, withExpressions(given[label], expressions));
  request.dropEnv(taken);
}

// A clean end is an end.
void endCleanly(docker::CreateRequest& request) {
  std::string policy = request.restartPolicy();
  if (policy == "always" || policy == "unless-stopped") request.setRestartPolicy("on-failure");
}

}  // namespace

CreateOrder readHead(const base::Head& request, std::string_view query) {
  CreateOrder order;
  order.target = request.target();
  order.headers = passedHeaders(request);
  docker::Query parameters = docker::parseQuery(query);
  order.name = withoutSlash(parameters.value("name"));
  order.platform = parameters.value("platform");
  return order;
}

CreateOrder withBody(CreateOrder order, std::string_view body) {
  order.request = docker::CreateRequest(body);
  labels::keepPseudoContainer(order.request);
  // CLI 29 uses the newer member even if an old engine in the cluster makes it negotiate API 1.41.
  if (order.target.starts_with("/v1.") &&
      docker::isOlderVersion(order.target.substr(2, order.target.find('/', 1) - 2), "1.44"))
    order.request.copyMacToConfig();
  order.asked = labels::decode(order.request, {order.platform, order.balances});
  labels::Policy& policy = order.asked.policy;
  // What runs once is nothing that is made again, be it of the same name.
  bool isOnce = !policy.binds.empty() && !policy.bind && order.request.removesItself();
  if (isOnce && !labels::namesNodes(policy)) policy.bind = labels::Bind::here;
  order.facts = catalog::requestedFacts(order.request);
  return order;
}

void decodeWithoutAskedImage(CreateOrder& order) {
  docker::LabelPairs given = order.request.labels();
  auto isAskedImage = [](const auto& each) { return each.first == docker::askedImageLabel; };
  if (std::erase_if(given, isAskedImage) == 0) return;
  docker::CreateRequest request = order.request;
  request.setLabels(std::move(given));
  order.asked = labels::decode(request, {order.platform, order.balances});
}

void markProtection(CreateOrder& order, std::string_view clusterId) {
  const labels::Labels& given = order.asked.policy.labels;
  const std::string mark = docker::protectionMark(labels::protectionOf(given), clusterId);
  if (mark.empty() && !given.contains(docker::protectionMarkLabel)) return;
  order.request.setLabel(docker::protectionMarkLabel, mark);
  order.facts = catalog::requestedFacts(order.request);
}

void markAsMembers(CreateOrder& order) {
  checkNameOfMember(order.name).throwIfFailed();
  order.request.setLabel(docker::authorLabel, docker::memberAuthor);
  order.facts = catalog::requestedFacts(order.request);
}

EngineEdits editsFor(const CreateOrder& order, std::string publishAddress) {
  const labels::Policy& policy = order.asked.policy;
  EngineEdits edits{order.asked.envTaken, policy.startOnce, "", std::move(publishAddress),
                    policy.health.kind != labels::HealthCheck::Kind::none};
  if (policy.hostnameFromName && !order.name.empty()) {
    std::optional<catalog::MovingName> moving = catalog::parseMovingName(order.name);
    edits.hostname = moving ? moving->name : order.name;
  }
  return edits;
}

EngineRequest forEngine(docker::CreateRequest request, const EngineEdits& edits) {
  keepExpressions(request, edits.envTaken);
  if (edits.startOnce) endCleanly(request);
  if (!edits.publishAddress.empty()) request.setPublishAddress(edits.publishAddress);
  if (edits.joinsPorts) request.joinPorts();
  if (!edits.hostname.empty()) request.setHostname(edits.hostname);
  if (edits.checkedByNodes) request.dropHealthcheck();
  if (edits.marksLabels) docker::markRequestedLabels(request);
  std::string body = request.body();
  return {std::move(request), std::move(body)};
}

base::Status malformed(const CreateOrder& order) {
  base::Status refusal;
  if (!order.request.fault().empty()) refusal = {400, order.request.fault()};
  if (order.asked.problem) refusal = {400, order.asked.problem->message()};
  if (base::Status reserved = checkUnreserved(order.name); !reserved.ok()) refusal = reserved;
  for (const std::string& each : order.asked.policy.volumes) {
    if (base::Status reserved = checkUnreserved(each); !reserved.ok()) refusal = reserved;
  }
  const auto isReserved = [](const labels::PortRequest& each) {
    return docker::joinedPortOf(each.ip).has_value();
  };
  if (std::ranges::any_of(order.asked.policy.ports, isReserved))
    refusal = {
        400, "ports cannot be published on 127.66.0.0/15, which is reserved for drover's own use"};
  return refusal;
}

}  // namespace orchestrator
