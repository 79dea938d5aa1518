#include "cluster/catalog/context.h"

#include "base/json.h"
#include "cluster/agent/agent_metrics.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/foreign_holders.h"
#include "cluster/catalog/required_version.h"

namespace catalog {
namespace {

// Publishes what this engine has done so far, and returns the version of the records that has it.
base::Task<std::string> publishNow(Context& context, const ApiRequest&) {
  co_await context.publisher.published();
  base::JsonWriter json;
  co_return json.object().member("seen", context.causality.published()).endObject().text();
}

}  // namespace

Context::Context(base::Loop& loop, base::Log& log, base::MetricRegistry& metrics,
                 docker::EngineState& state, docker::ContainerListCache& lists,
                 docker::LocalEngine& local, cluster::Agent& agent, Daemon& daemon)
    : Runtime{loop, log, metrics, view, feed_, leadership_},
      state(state),
      lists(lists),
      local(local),
      agent(agent),
      publisher(*this, engine, state, lists, view, agent, index, objects.tags(),
                [&daemon] { return daemon.loadAverage(); }) {
  whole.feed.onMembership(
      {std::bind_front(&Daemon::servePeers, &daemon), [&daemon] { daemon.stopPeers(); }});
  index.follow(feed);
  objects.follow(feed);
  publisher.follow(feed);
  locator.setImagesPublished([this] { return publisher.imagesPublished(); });
  // Shared only because a std::function must be copyable.
  const auto foreign = std::make_shared<ForeignHolders>(agent, view, whole.feed);
  agent.lookUpClaims([this, foreign](const std::string& claim) {
    const auto [environment, key] = cluster::splitKey(claim);
    if (environment == view.environmentId()) return claimHolders.find(std::string(key));
    return foreign->find(environment, key);
  });

  for (auto [name, level] : {std::pair{"warn", base::Level::warn}, {"error", base::Level::error}})
    metrics.counter("drover_log_lines_total", "Log lines by level.",
                    [&log, level = level] { return static_cast<double>(log.lines(level)); },
                    {{"level", name}});
  cluster::addMetrics(agent, metrics);
  warnings.emplace_back([this] {
    const std::string why =
        whyUpgradeIsNeeded("the cluster", cluster::wireOldestPeer, nodes.nodes());
    return why.empty() ? std::vector<std::string>() : std::vector{why};
  });

  routes.addForAllNodes("POST", "/drover/v1/messages", [&agent](const ApiRequest& request) {
    agent.receiveBatch(*cluster::NodeId::parse(request.principal.name), request.body);
    return std::string();
  });
  routes.addForAllNodes("POST", "/drover/v1/node", [&agent](const ApiRequest& request) {
    // The sender may not have heard of a move yet, and only /drover/v1/node/move checks one.
    const std::optional<cluster::NodeRecord> asked = cluster::decodeNode(request.body);
    if (asked && cluster::environmentOf(asked->labels) != cluster::ownEnvironmentName(agent))
      throw base::ApiError(409, "the node's environment has changed; try again");
    agent.takeNodeUpdate(request.body);
    return std::string("{}");
  });
  routes.addForNodes("GET", "/drover/v1/published", std::bind_front(publishNow, std::ref(*this)));
  routes.addForAllNodes("POST", "/drover/v1/objects/know", [this](const ApiRequest& request) {
    return whole.store.awaitVersion(request.body);
  });
  routes.addForAllNodes("POST", "/drover/v1/objects/lack", [this](const ApiRequest& request) {
    return whole.store.lacks(request.body);
  });
}

}  // namespace catalog
