#include "operations/monitoring/stats_json.h"

#include <algorithm>
#include <map>

#include "operations/monitoring/json_number.h"
#include "operations/monitoring/rates.h"

namespace monitoring {
namespace {

void writeNumbers(base::JsonWriter& json,
                  std::initializer_list<std::pair<const char*, double>> numbers) {
  for (const auto& [name, value] : numbers) json.raw(name, jsonNumber(value));
}

void writeUsage(base::JsonWriter& json, const Usage& usage) {
  writeNumbers(json, {{"CPU", usage.cpu},
                      {"Memory", usage.memory},
                      {"NetworkIn", usage.networkIn},
                      {"NetworkOut", usage.networkOut},
                      {"DiskRead", usage.diskRead},
                      {"DiskWrite", usage.diskWrite}});
}

void writeRoute(base::JsonWriter& json, const RouteUsage& route) {
  json.object().member("Name", route.name);
  writeNumbers(
      json, {{"Requests", route.requests}, {"Errors", route.errors}, {"Latency", route.latency}});
  json.endObject();
}

RouteUsage readRoute(const rapidjson::Value& route) {
  return {std::string(base::text(route, "Name")), numberOf(base::child(route, "Requests")),
          numberOf(base::child(route, "Errors")), numberOf(base::child(route, "Latency"))};
}

void copyObjects(base::JsonWriter& json, std::span<const rapidjson::Value> list) {
  for (const rapidjson::Value& each : list) {
    if (each.IsObject()) json.value(each);
  }
}

}  // namespace

std::string encodeStatsPart(const Sample& sample, std::string_view nodeId,
                            std::string_view nodeName) {
  base::JsonWriter json;
  json.object().member("Time", sample.time).list("Nodes");
  if (sample.time != 0) {
    const NodeUsage& node = sample.node;
    json.object().member("ID", nodeId).member("Name", nodeName);
    writeUsage(json, node);
    writeNumbers(json, {{"CPUs", node.cpus},
                        {"MemoryTotal", node.memoryTotal},
                        {"Disk", node.disk},
                        {"DiskTotal", node.diskTotal},
                        {"Load", node.load}});
    json.endObject();
  }
  json.endList().list("Containers");
  for (const ContainerUsage& each : sample.containers) {
    json.object().member("ID", each.id).member("Name", each.name).member("Node", nodeName);
    json.member("Service", each.service).member("Stack", each.stack);
    writeUsage(json, each);
    writeNumbers(json, {{"MemoryLimit", each.memoryLimit}, {"Processes", each.processes}});
    json.endObject();
  }
  json.endList().list("Routes");
  for (const RouteUsage& each : sample.routes) writeRoute(json, each);
  return json.endList().endObject().text();
}

std::string mergeStats(const std::vector<std::string>& parts,
                       const std::vector<std::string>& unreachable) {
  uint64_t time = 0;
  base::JsonWriter nodes, containers;
  std::map<std::string, RouteUsage> routes;
  nodes.list();
  containers.list();
  for (const std::string& text : parts) {
    const rapidjson::Document part = base::parseJson(text);
    time = std::max(time, base::number(part, "Time"));
    copyObjects(nodes, base::elements(part, "Nodes"));
    copyObjects(containers, base::elements(part, "Containers"));
    for (const rapidjson::Value& each : base::elements(part, "Routes")) {
      const RouteUsage route = readRoute(each);
      if (!route.name.empty()) addRouteUsage(routes[route.name], route);
    }
  }
  base::JsonWriter json;
  json.object().member("Time", time).members("Unreachable", unreachable);
  json.raw("Nodes", nodes.endList().text()).raw("Containers", containers.endList().text());
  json.list("Routes");
  for (const auto& [name, route] : routes) writeRoute(json, route);
  return json.endList().endObject().text();
}

}  // namespace monitoring
