#include "ingress/ports/exposure.h"

#include <charconv>

#include "base/json.h"
#include "docker/create_request.h"
#include "ingress/ports/mesh_ports.h"
#include "labels/decode.h"
#include "labels/health_labels.h"
#include "labels/problem.h"

namespace ingress {
namespace {

constexpr size_t maxPorts = 64;  // that the labels of one container name

uint16_t checkedPort(const labels::Labels& all) {
  labels::Labels asked;
  for (const auto& [key, value] : all) {
    if (labels::isAboutHealth(key)) asked.emplace(key, value);
  }
  if (asked.empty()) return 0;
  labels::Decoded decoded = labels::decode(std::move(asked));
  return decoded.problem ? 0 : decoded.policy.health.port;
}

}  // namespace

// Most specs need not be read.
std::optional<Exposure> exposureOf(std::string_view spec) {
  bool isChecked = spec.find(".health") != spec.npos;
  if (!isChecked && !labels::mayAskForRoutes(spec)) return std::nullopt;
  Exposure exposure;
  exposure.source = labels::routeSource(docker::CreateRequest(spec), {});
  exposure.checked = checkedPort(exposure.source.labels);
  try {
    labels::Routes routes = labels::routesOf(exposure.source);
    if (routes.empty() && !exposure.checked) return std::nullopt;
    for (labels::RoutedService& each : routes.services) {
      if (!each.target.empty() && exposure.ofOthers.size() < maxPorts)
        exposure.ofOthers.push_back({std::move(each.target), each.port});
    }
  } catch (const labels::Problem&) {
    // The balancer tells of it.
  }
  return exposure;
}

std::set<uint16_t> portsOf(const Exposure& exposure) {
  std::set<uint16_t> ports;
  try {
    const labels::Routes routes = labels::routesOf(exposure.source);
    for (const labels::RoutedService& each : routes.services) {
      if (each.isOwn()) ports.insert(each.port);
    }
    // Who defines that somebody is asked is mostly who is asked.
    for (const labels::Middleware& each : routes.middlewares) {
      for (const labels::Step& step : each.steps) {
        if (step.kind == labels::Step::Kind::forwardAuth)
          ports.insert(static_cast<uint16_t>(std::stoul(step.words[2])));
      }
    }
  } catch (const labels::Problem&) {
    ports.clear();
  }
  ports.insert(exposure.checked);
  ports.erase(0);
  while (ports.size() > maxPorts) ports.erase(std::prev(ports.end()));
  return ports;
}

std::string encode(const Reached& reached) {
  base::JsonWriter json;
  json.object();
  for (const auto& [port, number] : reached.ports) json.member(std::to_string(port), number);
  if (reached.isProtected) json.member("Protected", true);
  return json.endObject().text();
}

std::optional<Reached> decodeReach(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  if (!json.IsObject()) return std::nullopt;
  Reach reach;
  for (const auto& each : json.GetObject()) {
    std::string_view key = base::asText(each.name);
    uint16_t port = 0;
    auto read = std::from_chars(key.data(), key.data() + key.size(), port);
    bool isPort = read.ec == std::errc() && read.ptr == key.data() + key.size() && port != 0;
    bool isNumber = each.value.IsUint() && each.value.GetUint() - 1 < UINT16_MAX;
    if (isPort && isNumber && reach.size() <= MeshPortTable::last - MeshPortTable::first)
      reach[port] = static_cast<uint16_t>(each.value.GetUint());
  }
  if (reach.empty()) return std::nullopt;
  return Reached{std::move(reach), base::isTrue(json, "Protected")};
}

}  // namespace ingress
