#include "ingress/health/check.h"

#include <utility>

#include "base/json.h"
#include "labels/health_labels.h"

namespace health {
namespace {

// Nobody asks for more observers, and a container has no more labels about its health.
constexpr size_t maxObservers = 16, maxLabels = 64;
constexpr size_t maxSaid = 256;  // bytes

std::string cut(std::string_view text) {
  return std::string(text.substr(0, maxSaid));
}

// 0 for what is none.
uint16_t portIn(const rapidjson::Value& object, const char* name) {
  uint64_t port = base::number(object, name);
  return port <= UINT16_MAX ? static_cast<uint16_t>(port) : 0;
}

}  // namespace

std::string encode(const Check& check) {
  base::JsonWriter json;
  json.object().member("Run", check.run).object("Labels");
  for (const auto& [key, value] : check.asked) json.member(key, value);
  json.endObject();
  if (!check.address.empty()) json.member("Address", check.address);
  if (check.meshPort) json.member("MeshPort", check.meshPort);
  if (check.publishedPort) json.member("PublishedPort", check.publishedPort);
  std::vector<std::string> observers;
  for (const cluster::NodeId& each : check.observers) observers.emplace_back(each.text());
  return json.members("Observers", observers).endObject().text();
}

std::optional<Check> decodeCheck(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  const rapidjson::Value* labels = base::member(document, "Labels");
  Check check;
  check.run = base::number(document, "Run");
  if (check.run == 0 || !labels || !labels->IsObject()) return std::nullopt;
  for (const auto& each : labels->GetObject()) {
    bool counts = each.value.IsString() && labels::isAboutHealth(base::asText(each.name));
    if (counts && check.asked.size() < maxLabels)
      check.asked.emplace(base::asText(each.name), base::asText(each.value));
  }
  check.address = base::text(document, "Address");
  check.meshPort = portIn(document, "MeshPort");
  check.publishedPort = portIn(document, "PublishedPort");
  for (const std::string& each : base::texts(document, "Observers")) {
    std::optional<cluster::NodeId> node = cluster::NodeId::parse(each);
    if (node && check.observers.size() < maxObservers) check.observers.push_back(*node);
  }
  return check;
}

std::string encode(const Observation& observation) {
  base::JsonWriter json;
  json.object().member("Run", observation.run).member("Well", observation.isWell);
  json.member("InARow", observation.inARow).list("Findings");
  for (const Finding& each : observation.findings) {
    json.object().member("At", each.at).member("Took", each.took).member("Passed", each.passed);
    json.member("Said", cut(each.said)).endObject();
  }
  return json.endList().endObject().text();
}

std::optional<Observation> decodeObservation(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  Observation observation;
  observation.run = base::number(document, "Run");
  if (observation.run == 0) return std::nullopt;
  observation.isWell = base::isTrue(document, "Well");
  observation.inARow = base::number(document, "InARow");
  const rapidjson::Value* findings = base::member(document, "Findings");
  if (!findings || !findings->IsArray()) return observation;
  for (const rapidjson::Value& each : findings->GetArray()) {
    if (observation.findings.size() == maxFindings) break;
    observation.findings.push_back({base::number(each, "At"), base::number(each, "Took"),
                                    base::isTrue(each, "Passed"), cut(base::text(each, "Said"))});
  }
  return observation;
}

}  // namespace health
