#include "proxy/api/network_prune.h"

#include "base/api_error.h"
#include "base/wall_clock.h"
#include "cluster/catalog/fan_out.h"
#include "docker/merge_json.h"
#include "proxy/api/removal_rights.h"
#include "proxy/merge/prune_plan.h"
#include "storage/jobs/stopped_containers.h"

namespace proxy {

base::Task<std::vector<std::string>> pruneUnprotectedNetworks(const Exchange& exchange,
                                                              ApiContext& context,
                                                              const storage::Site& storage,
                                                              std::string query,
                                                              std::set<std::string> skippedNodes) {
  std::optional<docker::FilteredQuery> filters = docker::parseFilteredQuery(query);
  if (!filters) throw base::ApiError(400, "invalid filter");
  std::vector<std::string> wanted = docker::takeNodeFilter(*filters);
  if (exchange.seesOneNode) wanted = {std::string(context.nodes.self().text())};
  base::Result<PruneRules> rules =
      pruneRules(*filters, "networks", context.local.engineVersion(), base::unixTime());
  if (!rules.ok()) throw base::ApiError(400, rules.why());
  std::vector<cluster::Node> nodes = context.nodes.nodes();
  std::erase_if(nodes, [&](const cluster::Node& each) {
    return !each.up || skippedNodes.contains(std::string(each.id.text())) ||
           !docker::wantsNode(wanted, each.id.text(), each.name);
  });
  base::HttpCall listing = base::httpGet("/networks", catalog::listTimeout, context.maxBody);
  const std::vector<catalog::NodeReply> lists =
      co_await catalog::askAll(context.engine, std::move(nodes), std::move(listing));

  std::vector<std::string> removed;
  for (const catalog::NodeReply& list : lists) {
    if (list.status != 200)
      context.log.warn("node was not pruned", {{"node", list.node.name}, {"reason", list.why()}});
    const std::map<std::string, std::string> candidates =
        prunableNetworks(list.body, rules.value());
    for (const auto& each : candidates) {
      const bool isAllowed = co_await mayRemove(exchange, context.restrictions,
                                                allowlist::Reference::Kind::network, each.second);
      if (!isAllowed || storage::willUseNetwork(storage, each.second, each.first)) continue;
      // The engine rejects the removal of a network that is in use.
      base::HttpCall removal = catalog::changeCall("DELETE", "/networks/" + each.first);
      const catalog::NodeReply reply = co_await context.nodeClient.change(
          list.node, std::move(removal), docker::Effect::none, each.first);
      if (reply.status == 204) removed.push_back(docker::jsonString(each.second));
    }
  }
  co_return removed;
}

}  // namespace proxy
