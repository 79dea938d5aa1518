#include "ingress/policy/gate.h"

#include <algorithm>

#include "base/fault.h"
#include "base/url.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/network_record.h"
#include "docker/loopback_address.h"
#include "docker/requested_labels.h"
#include "labels/decode.h"
#include "overlay/model/network_request.h"

namespace policy {
namespace {

// Longer than a node waits for the records of the others after a start of droverd.
constexpr std::chrono::seconds gateLimit(15);
constexpr base::milliseconds gateRetry(10);

void refuseIf(const std::string& why) {
  if (!why.empty()) throw base::ApiError(400, why);
}

// A container from the engine's own socket, or from before `swarm init`, was never checked.
void requireValidLabels(docker::LabelPairs given) {
  std::erase_if(given, [](const auto& each) { return !labels::isNetworkPolicyLabel(each.first); });
  if (const auto problem = labels::decode(labels::Labels(given.begin(), given.end())).problem)
    refuseIf(problem->message());
}

}  // namespace

Gate::Gate(catalog::Context& context, overlay::Module& overlay, Directory& directory,
           Enforcer& enforcer)
    : context_(context),
      overlay_(overlay),
      directory_(directory),
      enforcer_(enforcer),
      tasks_(base::tellFaults(context.log, "network policy")) {
  context.local.beforeStarts(std::bind_front(&Gate::beforeStart, this));
  overlay.localNetworks.beforeJoins(std::bind_front(&Gate::beforeJoin, this));
}

base::Task<> Gate::checkLocalNetwork(std::string name) {
  const catalog::NodeReply found = co_await context_.nodeClient.get(
      catalog::NodeClient::here(), "/networks/" + base::encodeQueryValue(name));
  std::map<std::string, std::string> given = base::textMap(base::parseJson(found.body), "Labels");
  if (const Network* former =
          directory_.formerNetwork(given[std::string(catalog::networkPartLabel)])) {
    const std::string formerLabel = overlay::policyLabelIn(former->labels);
    if (!context_.agent.waitsForStore().empty())
      refuseIf(overlay_.localNetworks.whyNoPolicy(formerLabel));
    refuseIf(overlay::policyRefusal(
        formerLabel, "network " + name + " belongs to a cluster that this node has left"));
  }
  const std::string label = overlay::policyLabelIn(given);
  if (!context_.nodes.clustered()) refuseIf(overlay_.localNetworks.whyNoPolicy(label));
  refuseIf(overlay::policyRefusal(label, overlay::whyNetworkHasNoPolicy(name)));
}

bool Gate::guardsHost() const {
  return enforcer_.hasRules() || !overlay_.settings.publishAllow.empty();
}

base::Task<> Gate::checkOnHost(std::string createRequest) {
  const docker::CreateRequest request(std::move(createRequest));
  refuseIf(overlay_.localNetworks.whyNoPolicy(overlay::policyLabelIn(request.labels())));
  const auto isReachable = [](const labels::PortRequest& each) {
    return !docker::isLoopbackAddress(each.ip);
  };
  // The cluster's settings are part of the state that a locked node cannot read.
  const bool hasDefault = !overlay_.settings.publishAllow.empty() ||
                          (!context_.agent.waitsForStore().empty() && enforcer_.savedDefault());
  if (hasDefault && std::ranges::any_of(labels::decode(request).policy.ports, isReachable))
    refuseIf(overlay_.localNetworks.whyNoPolicy("the setting publish_allow"));
  std::set<std::string> networks{request.networkMode()};
  for (const auto& [name, endpoint] : request.endpoints()) networks.insert(name);
  for (const std::string& name : networks) {
    if (!name.empty() && !overlay::isPredefined(name)) co_await checkLocalNetwork(name);
  }
}

base::Task<std::shared_ptr<void>> Gate::beforeStart(std::string object) {
  const catalog::NodeReply found = co_await context_.nodeClient.get(
      catalog::NodeClient::here(), "/containers/" + object + "/json");
  // The engine responds to the start in its own words, unless it is only slow.
  if (found.status == 0 && enforcer_.hasRules()) found.throwFault();
  if (found.status != 200) co_return nullptr;
  const std::string id(base::text(base::parseJson(found.body), "Id"));
  const docker::CreateRequest spec(catalog::specOf(id, found.body).value_or("{}"));
  docker::LabelPairs given = docker::requestedLabels(spec);
  const std::string label = overlay::policyLabelIn(given);
  if (!label.empty()) {
    refuseIf(overlay_.localNetworks.whyNoPolicy(label));
    requireValidLabels(std::move(given));
  }
  const bool isEnforcing = context_.nodes.clustered() && overlay_.isOn;
  std::vector<std::string> networks;
  for (const auto& [name, endpoint] : spec.endpoints()) {
    if (overlay_.localNetworks.find(name)) {
      networks.push_back(name);
    } else if (!overlay::isPredefined(name)) {
      co_await checkLocalNetwork(name);
    }
  }
  if (!label.empty()) refuseIf(overlay_.localNetworks.whyPolicyCannotApply(spec));
  if (!isEnforcing || (label.empty() && !directory_.isInUse())) co_return nullptr;
  co_await awaitRecord(id, std::move(networks), !label.empty());
  std::shared_ptr<void> request = std::make_shared<bool>();
  tasks_.spawn(followStart(id, directory_.expectStart(id), request));
  co_await awaitRules(id, !label.empty());
  co_return request;
}

// No record ends the expectation if the start fails, or if the container exits at once. Its rules
// would then apply to whoever else has its port.
base::Task<> Gate::followStart(std::string id, uint64_t attempt, std::weak_ptr<void> request) {
  constexpr base::milliseconds checkEvery(100);
  for (;;) {
    co_await base::sleepFor(context_.loop, checkEvery);
    if (!directory_.isStarting(id, attempt)) co_return;
    if (!request.expired()) continue;
    const catalog::NodeReply found =
        co_await context_.nodeClient.inspect(catalog::NodeClient::here(), id);
    const bool isStopped =
        found.status == 200 &&
        !base::isTrue(base::child(base::parseJson(found.body), "State"), "Running");
    // The start of a container that runs already changes no record.
    const SharedWorkload recorded = directory_.find(id);
    const bool isOver = isStopped || found.status == 404 || (recorded && recorded->runs);
    if (isOver && directory_.isStarting(id, attempt)) directory_.cancelStart(id);
  }
}

base::Task<> Gate::beforeJoin(std::string id, catalog::Endpoint endpoint) {
  if (!directory_.isInUse()) co_return;
  co_await awaitRecord(id, std::vector<std::string>(), false);
  directory_.expectEndpoint(id, std::move(endpoint));
  co_await awaitRules(std::move(id), false);
}

base::Task<> Gate::awaitRecord(std::string id, std::vector<std::string> networks, bool isRequired) {
  for (const base::Time until = context_.loop.now() + gateLimit; context_.loop.now() < until;) {
    const catalog::ContainerIndex::Entry* entry = context_.index.find(id).entry;
    const auto isRecorded = [entry](const std::string& name) {
      return std::ranges::contains(entry->second.endpoints, name, &catalog::Endpoint::network);
    };
    const bool isKnown = entry && entry->second.version > 0;
    if (isKnown && std::ranges::all_of(networks, isRecorded)) co_return;
    if (context_.index.wasRemoved(id)) co_return;
    co_await context_.publisher.published();
    co_await base::sleepFor(context_.loop, gateRetry);
  }
  if (isRequired || !networks.empty())
    throw base::ApiError(
        503, "cannot enforce network policy, because the container's address is not known");
}

base::Task<> Gate::awaitRules(std::string id, bool isLabeled) {
  const base::Time until = context_.loop.now() + gateLimit;
  const SharedWorkload workload = directory_.find(id);
  const bool hasPolicy = workload && workload->hasPolicy();
  const bool isRequired =
      isLabeled || hasPolicy ||
      (workload && !workload->ports.empty() && !overlay_.settings.publishAllow.empty());
  bool isCurrent = co_await enforcer_.settled();
  while (isRequired && enforcer_.isAdopting() && context_.loop.now() < until) {
    co_await base::sleepFor(context_.loop, gateRetry);
    isCurrent = co_await enforcer_.settled();
  }
  const std::string fault = enforcer_.fault();
  if (isRequired && (!isCurrent || (hasPolicy && !fault.empty())))
    throw base::ApiError(
        500, "cannot enforce network policy: " +
                 (fault.empty() ? "this node has not listed its containers yet" : fault));
  if (hasPolicy) co_await overlay_.dataPath.fastPathSettled();
}

}  // namespace policy
