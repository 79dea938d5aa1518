#include "operations/monitoring/stats_json.h"

#include <algorithm>
#include <map>

#include "operations/monitoring/json_number.h"
#include "operations/monitoring/rates.h"

namespace monitoring {
namespace {

void setUsage(api::Usage& shown, const Usage& usage) {
  shown = {roundedNumber(usage.cpu),       roundedNumber(usage.memory),
           roundedNumber(usage.networkIn), roundedNumber(usage.networkOut),
           roundedNumber(usage.diskRead),  roundedNumber(usage.diskWrite)};
}

api::RouteStats shownRoute(const RouteUsage& route) {
  return {route.name, roundedNumber(route.requests), roundedNumber(route.errors),
          roundedNumber(route.latency)};
}

}  // namespace

std::string encodeStatsPart(const Sample& sample, std::string_view nodeId,
                            std::string_view nodeName) {
  api::Stats part;
  part.time = sample.time;
  if (sample.time != 0) {
    api::NodeStats& node = part.nodes.emplace_back();
    setUsage(node, sample.node);
    node.id = nodeId;
    node.name = nodeName;
    node.cpus = roundedNumber(sample.node.cpus);
    node.memoryTotal = roundedNumber(sample.node.memoryTotal);
    node.disk = roundedNumber(sample.node.disk);
    node.diskTotal = roundedNumber(sample.node.diskTotal);
    node.load = roundedNumber(sample.node.load);
  }
  for (const ContainerUsage& each : sample.containers) {
    api::ContainerStats& container = part.containers.emplace_back();
    setUsage(container, each);
    container.id = each.id;
    container.name = each.name;
    container.node = nodeName;
    container.service = each.service;
    container.stack = each.stack;
    container.memoryLimit = roundedNumber(each.memoryLimit);
    container.processes = roundedNumber(each.processes);
  }
  for (const RouteUsage& each : sample.routes) part.routes.push_back(shownRoute(each));
  return base::encodeJson(part);
}

api::Stats mergeStats(const std::vector<std::string>& parts,
                      const std::vector<std::string>& unreachable) {
  api::Stats all;
  all.unreachable = unreachable;
  std::map<std::string, RouteUsage> routes;
  for (const std::string& text : parts) {
    auto part = base::decodeJson<api::Stats>(base::parseJson(text));
    all.time = std::max(all.time, part.time);
    std::ranges::move(part.nodes, std::back_inserter(all.nodes));
    std::ranges::move(part.containers, std::back_inserter(all.containers));
    for (const api::RouteStats& each : part.routes) {
      if (!each.name.empty())
        addRouteUsage(routes[each.name], {each.name, each.requests, each.errors, each.latency});
    }
  }
  for (const auto& [name, route] : routes) all.routes.push_back(shownRoute(route));
  return all;
}

}  // namespace monitoring
