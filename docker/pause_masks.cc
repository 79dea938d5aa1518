#include "docker/pause_masks.h"

#include <algorithm>
#include <vector>

#include "base/json.h"
#include "docker/engine_event.h"
#include "docker/internal_objects.h"
#include "docker/merge_json.h"

namespace docker {
namespace {

constexpr uint64_t defaultHealthRetries = 3;

std::string maskedEntry(JsonObject entry, const PauseMask& mask) {
  const std::string_view state = entry.find("State");
  if (state != "\"running\"" && (state != "\"paused\"" || !mask.isPaused)) return entry.text();
  const std::string_view status = insideQuotes(entry.find("Status")).value_or("");
  std::string shown(status.substr(0, status.find(" (")));
  if (!mask.health.empty())
    shown += mask.health == "starting" ? " (health: starting)" : " (" + mask.health + ")";
  entry.set("State", "\"running\"");
  entry.set("Status", jsonString(shown));
  return entry.text();
}

}  // namespace

bool isMaskedEvent(std::string_view event, const PauseMasks& masks) {
  if (masks.empty() || !event.contains("pause\"")) return false;
  const EventHead head = readEventHead(event);
  const auto mask = masks.find(head.actor);
  return mask != masks.end() && mask->second.isPaused && head.action.ends_with("pause");
}

std::string maskedList(std::string list, const PauseMasks& masks) {
  if (masks.empty() && !list.contains(internalPrefix)) return list;
  const std::optional<std::vector<std::string_view>> entries = jsonElements(list);
  if (!entries) return list;
  std::string shown = "[";
  for (std::string_view each : *entries) {
    if (isInternal(each)) continue;
    if (shown.size() > 1) shown += ',';
    const std::optional<JsonObject> entry = masks.empty() ? std::nullopt : JsonObject::parse(each);
    const auto mask =
        entry ? masks.find(insideQuotes(entry->find("Id")).value_or("")) : masks.end();
    shown += mask == masks.end() ? std::string(each) : maskedEntry(*entry, mask->second);
  }
  return shown + "]\n";
}

std::string healthDespitePause(std::string_view inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value& state = base::child(json, "State");
  const rapidjson::Value& health = base::child(state, "Health");
  const uint64_t retries =
      base::number(base::child(base::child(json, "Config"), "Healthcheck"), "Retries");
  if (base::text(health, "Status") != "unhealthy" || !base::isTrue(state, "Running") ||
      base::number(health, "FailingStreak") >= (retries ? retries : defaultHealthRetries))
    return std::string(base::text(health, "Status"));
  const bool hasPassed = std::ranges::any_of(base::elements(health, "Log"), [](const auto& check) {
    return base::isZero(check, "ExitCode");
  });
  return hasPassed ? "healthy" : "starting";
}

std::string maskedInspection(std::string inspection, bool isPaused) {
  std::optional<JsonObject> container = JsonObject::parse(inspection);
  std::optional<JsonObject> state =
      container ? JsonObject::parse(container->find("State")) : std::nullopt;
  if (!state) return inspection;
  if (state->find("Paused") == "true") {
    if (!isPaused) return inspection;
    state->set("Paused", "false");
    state->set("Status", "\"running\"");
  }
  if (std::optional<JsonObject> health = JsonObject::parse(state->find("Health"))) {
    health->set("Status", jsonString(healthDespitePause(inspection)));
    state->set("Health", health->text());
  }
  container->set("State", state->text());
  return container->text();
}

}  // namespace docker
