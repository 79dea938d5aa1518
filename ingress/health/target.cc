#include "ingress/health/target.h"

#include <charconv>

#include "base/json.h"
#include "docker/status_text.h"
#include "labels/decode.h"
#include "labels/health_labels.h"

namespace health {
namespace {

using base::member;
using base::text;
using rapidjson::Value;

labels::Labels aboutHealth(const Value& config) {
  labels::Labels found;
  const Value* all = member(config, "Labels");
  if (!all || !all->IsObject()) return found;
  for (const auto& each : all->GetObject()) {
    std::string_view key = base::asText(each.name);
    if (each.value.IsString() && labels::isAboutHealth(key))
      found.emplace(key, base::asText(each.value));
  }
  return found;
}

}  // namespace

std::optional<Target> targetOf(std::string_view inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const Value* state = member(json, "State");
  const Value* config = member(json, "Config");
  if (!state || !config || !base::isTrue(*state, "Running") || base::isTrue(*state, "Paused"))
    return std::nullopt;
  const Value* own = member(*state, "Health");
  std::string_view found = own ? text(*own, "Status") : "";
  if (!found.empty() && found != "none") return std::nullopt;
  Target target;
  target.check.asked = aboutHealth(*config);
  labels::Decoded decoded = labels::decode(target.check.asked);
  if (decoded.problem || decoded.policy.health.kind == labels::HealthCheck::Kind::none)
    return std::nullopt;
  target.how = std::move(decoded.policy.health);
  target.check.run = static_cast<uint64_t>(docker::parseTime(text(*state, "StartedAt")));
  if (target.check.run == 0) return std::nullopt;
  std::string_view name = text(json, "Name");
  target.name = name.substr(name.starts_with('/') ? 1 : 0);
  return target;
}

uint16_t publishedPortOf(std::string_view inspection, uint16_t port, std::string_view address) {
  const rapidjson::Document json = base::parseJson(inspection);
  const Value* settings = member(json, "NetworkSettings");
  const Value* ports = settings ? member(*settings, "Ports") : nullptr;
  const std::string name = std::to_string(port) + "/tcp";
  const Value* bindings = ports ? member(*ports, name.c_str()) : nullptr;
  if (!bindings || !bindings->IsArray()) return 0;
  const std::string_view any = address.find(':') == address.npos ? "0.0.0.0" : "::";
  for (const Value& each : bindings->GetArray()) {
    std::string_view at = text(each, "HostIp"), number = text(each, "HostPort");
    uint16_t published = 0;
    std::from_chars(number.data(), number.data() + number.size(), published);
    if (published && (at == any || at == address)) return published;
  }
  return 0;
}

}  // namespace health
