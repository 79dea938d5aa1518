#include "ingress/policy/module.h"

#include "base/duration.h"
#include "base/fault.h"
#include "base/wall_clock.h"
#include "ingress/policy/explanation.h"
#include "ingress/policy/reports.h"

namespace policy {
namespace {

constexpr const char* flowsRoute = "/drover/v1/policy/flows";

struct ClusterFlows {
  int64_t since = 0;
  std::vector<api::PolicyFlow> all;
  std::vector<std::string> gaps;
};

base::Task<> addFlowsOf(Module& module, cluster::Node node, ClusterFlows& flows) {
  try {
    if (!node.up) throw std::runtime_error("it is down");
    FlowList list;
    if (node.self) {
      list = co_await module.recorder.flows();
    } else {
      const catalog::NodeReply reply = co_await catalog::postToPeer(
          module.c.causality, node, flowsRoute, "{}", catalog::listTimeout);
      reply.outcome().throwIfFailed();
      list = base::decodeJson<FlowList>(base::parseJson(reply.body));
    }
    std::ranges::copy_if(
        list.flows, std::back_inserter(flows.all),
        [&flows](const api::PolicyFlow& each) { return each.lastSeen >= flows.since; });
    if (list.lostAt > flows.since)
      flows.gaps.push_back("node " + node.name +
                           " saw more kinds of connections than it can record, " +
                           base::ageOf(base::unixTime() - list.lostAt) + " ago");
  } catch (const std::exception& error) {
    flows.gaps.push_back("the connections on node " + node.name + " are missing: " + error.what());
  }
}

base::Task<ClusterFlows> clusterFlows(Module& module, std::string since) {
  const std::optional<int64_t> start = since.empty() ? 0 : base::parseTime(since, base::unixTime());
  if (!start) throw base::ApiError(400, "since must be a duration, such as 24h, or a time");
  ClusterFlows flows{*start, {}, {}};
  base::Scope lists(base::tellFaults(module.c.log, "flows of network policy"));
  for (const cluster::Node& node : module.c.nodes.nodes())
    lists.spawn(addFlowsOf(module, node, flows));
  while (!lists.empty()) co_await lists.taskEnded().wait();
  flows.all = mergedFlows(std::move(flows.all));
  co_return flows;
}

template <class Response>
Response withGaps(Response response, const ClusterFlows& flows) {
  response.isComplete = flows.gaps.empty();
  std::ranges::copy(flows.gaps, std::back_inserter(response.warnings));
  return response;
}

base::Task<api::Policy> report(Module& module, const catalog::ApiRequest& request) {
  ClusterFlows flows = co_await clusterFlows(module, request.query.value("since"));
  api::Policy policy;
  if (module.directory.isInUse())
    policy = policyReport(module.directory.snapshot(), flows.all, request.query.value("project"));
  std::ranges::copy(module.enforcer.warnings(), std::back_inserter(policy.warnings));
  co_return withGaps(std::move(policy), flows);
}

base::Task<api::PolicySuggestion> suggest(Module& module, const catalog::ApiRequest& request) {
  const ClusterFlows flows = co_await clusterFlows(module, request.query.value("since"));
  co_return withGaps(
      suggestionFor(module.directory.snapshot(), flows.all, request.query.value("project")), flows);
}

base::Task<std::string> encodedFlows(Recorder& recorder) {
  const FlowList list = co_await recorder.flows();
  co_return base::encodeJson(list);
}

}  // namespace

Module::Module(catalog::Context& context, overlay::Module& overlay, ingress::Module& ingress,
               const Kernel& kernel, const std::string& stateDir)
    : c(context),
      directory(c, overlay, ingress.ports,
                [this] {
                  enforcer.changed();
                  recorder.changed();
                }),
      enforcer(c, overlay, ingress.ports, directory, kernel, stateDir),
      recorder(c, directory, enforcer, kernel, stateDir),
      gate(c, overlay, directory, enforcer) {
  overlay.dataPath.setPolicyTest(std::bind_front(&Directory::hasPolicyOn, &directory));
  enforcer.beforeUpdates(std::bind_front(&Recorder::catchUp, &recorder));
  // No node forwards a port or a virtual IP before it has the rules of the target.
  ingress.ports.setGuard([this] {
    directory.comparePorts();
    return enforcer.settled();
  });
  c.warnings.emplace_back([this] { return enforcer.warnings(); });

  c.routes.add({"GET", "/drover/policy?project&since", "network.read", catalog::Target::viewed,
                "Lists the rules of network policy, and the connections that were recorded or "
                "denied. `project` selects a stack or a Compose project."},
               [this](const auto& request) { return report(*this, request); });
  c.routes.add(
      {"GET", "/drover/policy/suggestion?project&since", "network.read", catalog::Target::viewed,
       "Returns the labels that allow exactly the connections that were recorded for a "
       "stack or a Compose project."},
      [this](const auto& request) { return suggest(*this, request); });
  c.routes.add({"GET", "/drover/policy/why?from&to", "network.read", catalog::Target::viewed,
                "Explains whether network policy allows a connection. `to` is NAME:PORT."},
               [this](const auto& request) {
                 return explainConnection(directory.snapshot(), request.query.value("from"),
                                          request.query.value("to"), enforcer.warnings());
               });
  c.routes.addForNodes("POST", flowsRoute, [this](const auto&) { return encodedFlows(recorder); });
}

std::set<std::string> Module::unenforced() const {
  if (!c.nodes.clustered() || !directory.isInUse()) return {};
  return unenforcedRules(directory.snapshot(), "");
}

std::vector<std::string> Module::exposedDatabases() const {
  if (!c.nodes.clustered()) return {};
  return policy::exposedDatabases(directory.snapshot());
}

}  // namespace policy
