#include "workloads/services/node/departure.h"

#include <set>
#include <string>
#include <utility>

#include "base/fault.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/network_record.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task.h"

namespace services {
namespace {

// Returns the IDs in the engine's list at `target`, which ends in "?" or "&", that have `label`.
base::Task<std::set<std::string>> labelledIds(catalog::NodeClient nodeClient, base::Log& log,
                                              std::string target, std::string_view label) {
  constexpr size_t maxListSize = size_t{64} * 1024 * 1024;
  target += "filters=" + base::encodeQueryValue(R"({"label":[")" + std::string(label) + "\"]}");
  base::HttpCall call = base::httpGet(std::move(target), catalog::askTimeout, maxListSize);
  catalog::NodeReply reply = co_await nodeClient.call(catalog::NodeClient::here(), std::move(call));
  if (!reply.done)
    log.warn("failed to remove the cluster's tasks and networks", {{"reason", reply.why()}});
  std::set<std::string> ids;
  const rapidjson::Document list = base::parseJson(reply.body);
  if (!list.IsArray()) co_return ids;
  for (const rapidjson::Value& each : list.GetArray()) ids.emplace(base::text(each, "Id"));
  co_return ids;
}

base::Task<> removeTaskContainer(catalog::NodeClient nodeClient, base::Log& log, std::string id) {
  co_await nodeClient.stop(catalog::NodeClient::here(), id);
  catalog::NodeReply reply = co_await nodeClient.removeWithVolumes(catalog::NodeClient::here(), id);
  if (!reply.done) log.warn("failed to remove task", {{"container", id}, {"reason", reply.why()}});
}

}  // namespace

base::Task<> removeTasksAndNetworks(catalog::NodeClient nodeClient, base::Log& log) {
  for (std::string_view label : {label::revision, sidekickOfLabel}) {
    std::set<std::string> containers =
        co_await labelledIds(nodeClient, log, "/containers/json?all=1&", label);
    base::Scope removals(base::tellFaults(log, "leaving the cluster"));
    for (const std::string& id : containers)
      removals.spawn(removeTaskContainer(nodeClient, log, id));
    while (!removals.empty()) co_await removals.taskEnded().wait();
  }
  std::set<std::string> networks =
      co_await labelledIds(nodeClient, log, "/networks?", catalog::networkPartLabel);
  for (const std::string& id : networks) {
    base::HttpCall call = catalog::changeCall("DELETE", "/networks/" + id);
    catalog::NodeReply reply =
        co_await nodeClient.call(catalog::NodeClient::here(), std::move(call));
    if (!reply.done && reply.status != 404)
      log.info("network kept on this host", {{"network", id}, {"reason", reply.why()}});
  }
}

}  // namespace services
