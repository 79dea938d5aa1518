#include "ingress/health/shown_health.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <optional>
#include <utility>
#include <vector>

#include "base/json.h"
#include "docker/merge_json.h"
#include "labels/health_labels.h"

namespace health {
namespace {

using Entry = catalog::ContainerIndex::Entry;

// As Go writes a time in JSON.
std::string timeText(uint64_t nanoseconds) {
  constexpr uint64_t second = 1'000'000'000;
  auto seconds = static_cast<std::time_t>(nanoseconds / second);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char date[32], text[64];
  std::strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &parts);
  std::snprintf(text, sizeof text, "%s.%09uZ", date, static_cast<unsigned>(nanoseconds % second));
  return text;
}

std::string healthJson(std::string_view health, const Observations::ByNode& observations,
                       const NodeNames& nameOf) {
  std::vector<std::pair<Finding, cluster::NodeId>> log;
  uint64_t streak = 0;
  for (const auto& [node, observation] : observations) {
    streak = std::max(streak, observation.inARow);
    for (const Finding& each : observation.findings) log.emplace_back(each, node);
  }
  std::sort(log.begin(), log.end(),
            [](const auto& one, const auto& other) { return one.first.at < other.first.at; });
  if (log.size() > maxFindings) log.erase(log.begin(), log.end() - maxFindings);
  base::JsonWriter json;
  json.object().member("Status", health);
  json.member("FailingStreak", health == "healthy" ? 0 : streak).list("Log");
  for (const auto& [finding, node] : log) {
    json.object().member("Start", timeText(finding.at));
    json.member("End", timeText(finding.at + finding.took));
    json.member("ExitCode", finding.passed ? 0 : 1);
    json.member("Output", "from node " + nameOf(node) + ": " + finding.said).endObject();
  }
  return json.endList().endObject().text();
}

std::string_view nameOfContainer(const Entry& container) {
  const std::vector<std::string>& names = container.second.names;
  return names.empty() ? std::string_view() : std::string_view(names.front());
}

// As dockerd's "fuzzy" filters: a value that it begins with.
bool begins(std::string_view text, const std::vector<std::string>& values) {
  return std::any_of(values.begin(), values.end(),
                     [&](const std::string& each) { return text.starts_with(each); });
}

bool has(const std::vector<std::string>& values, std::string_view text) {
  return std::find(values.begin(), values.end(), text) != values.end();
}

bool isLabelled(const catalog::LabelList& labels, std::string_view wanted) {
  size_t equals = std::min(wanted.find('='), wanted.size());
  const std::string* value = catalog::findLabel(labels, wanted.substr(0, equals));
  return value && (equals == wanted.size() || *value == wanted.substr(equals + 1));
}

}  // namespace

bool isCheckedByNodes(const catalog::LabelList& labels) {
  return std::any_of(labels.begin(), labels.end(),
                     [](const auto& label) { return labels::asksForCheck(label.first); });
}

std::string shownInspection(std::string inspection, std::string_view health,
                            const Observations::ByNode& observations, const NodeNames& nameOf) {
  std::optional<docker::JsonObject> container = docker::JsonObject::parse(inspection);
  std::optional<docker::JsonObject> state =
      container ? docker::JsonObject::parse(container->find("State")) : std::nullopt;
  // One that its engine checks shows that.
  if (!state || !state->find("Health").empty() || state->find("Status") == "\"created\"")
    return inspection;
  bool isVerdict = health == "starting" || health == "healthy";
  if (!isVerdict) health = "unhealthy";
  state->set("Health", healthJson(health, observations, nameOf));
  container->set("State", state->text());
  return container->text();
}

std::string healthEvent(const Entry& container, std::string_view action, uint64_t at,
                        std::string_view reason) {
  const auto& [id, facts] = container;
  base::JsonWriter json;
  json.object().member("status", action).member("id", id).member("from", facts.image);
  json.member("Type", "container").member("Action", action);
  json.object("Actor").member("ID", id).object("Attributes");
  for (const auto& [key, value] : facts.labels) {
    if (key != "image" && key != "name" && (key != "reason" || reason.empty()))
      json.member(key, value);
  }
  if (!reason.empty()) json.member("reason", reason);
  json.member("image", facts.image).member("name", nameOfContainer(container));
  json.endObject().endObject().member("scope", "local");
  json.member("time", at / 1'000'000'000).member("timeNano", at).endObject();
  return json.text();
}

bool passesFilters(const docker::FilteredQuery& query, const Entry& container,
                   std::string_view action) {
  const auto& [id, facts] = container;
  std::string_view name = nameOfContainer(container);
  for (const docker::ListFilter& each : query.filters) {
    const std::vector<std::string>& values = each.values;
    if (values.empty()) continue;
    bool passes = false;
    if (each.name == "type") passes = has(values, "container");
    if (each.name == "scope") passes = has(values, "local");
    if (each.name == "event")
      passes = has(values, action) || has(values, action.substr(0, action.find(':')));
    if (each.name == "container") passes = begins(id, values) || begins(name, values);
    if (each.name == "image") passes = has(values, facts.image) || begins(facts.imageId, values);
    if (each.name == "label")
      passes = std::all_of(values.begin(), values.end(), [&](const std::string& wanted) {
        return isLabelled(facts.labels, wanted);
      });
    if (!passes) return false;
  }
  return true;
}

}  // namespace health
