#include "operations/monitoring/stored_event.h"

#include <algorithm>

#include "base/json.h"

namespace monitoring {
namespace {

void writeActorWithoutLabels(base::JsonWriter& json, const rapidjson::Value& actor) {
  json.object("Actor").member("ID", base::text(actor, "ID")).object("Attributes");
  const rapidjson::Value& attributes = base::child(actor, "Attributes");
  for (const char* key : {"name", "image", "exitCode", "signal", "com.docker.swarm.service.name",
                          "com.docker.stack.namespace", "com.docker.compose.project"}) {
    if (base::member(attributes, key)) json.member(key, base::text(attributes, key));
  }
  json.endObject().endObject();
}

std::string eventWithNode(const rapidjson::Value& event, std::string_view node, bool keepsLabels) {
  base::JsonWriter json;
  json.object();
  for (const auto& each : event.GetObject()) {
    const std::string_view name = base::asText(each.name);
    if (name == "Actor" && !keepsLabels) {
      writeActorWithoutLabels(json, each.value);
    } else if (name != "Node") {
      json.member(name, each.value);
    }
  }
  return json.member("Node", node).endObject().text();
}

}  // namespace

std::optional<StoredEvent> toStoredEvent(std::string_view event, std::string_view node) {
  const rapidjson::Document parsed = base::parseJson(event);
  const std::string_view action = base::text(parsed, "Action");
  const auto time = static_cast<int64_t>(base::number(parsed, "timeNano"));
  if (action.empty() || action.starts_with("exec_") || time <= 0) return std::nullopt;
  for (bool keepsLabels : {true, false}) {
    std::string json = eventWithNode(parsed, node, keepsLabels);
    if (json.size() <= maxEventBytes) return StoredEvent{time, std::move(json)};
  }
  return std::nullopt;
}

api::EventHistory mergeEvents(const std::vector<std::string>& parts, size_t limit) {
  std::vector<StoredEvent> newest;
  for (const std::string& text : parts) {
    const rapidjson::Document part = base::parseJson(text);
    for (const rapidjson::Value& each : base::elements(part)) {
      const auto time = static_cast<int64_t>(base::number(each, "timeNano"));
      if (time > 0) newest.push_back({time, base::JsonWriter().value(each).text()});
    }
    std::stable_sort(newest.begin(), newest.end(),
                     [](const auto& a, const auto& b) { return a.nanoseconds > b.nanoseconds; });
    newest.resize(std::min(newest.size(), limit));
  }
  api::EventHistory history;
  for (StoredEvent& each : newest) history.events.push_back({std::move(each.json)});
  return history;
}

}  // namespace monitoring
