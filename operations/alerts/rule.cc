#include "operations/alerts/rule.h"

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "base/duration.h"
#include "operations/alerts/filter.h"
#include "operations/alerts/silence.h"

namespace alerts {
namespace {

using namespace std::chrono_literals;

constexpr size_t maxCustomRules = 100, maxRuleName = 64;
constexpr seconds customRuleDuration = 5min;
constexpr int builtInThreshold = 90;

struct BuiltIn {
  std::string_view name;
  seconds duration;
  std::string_view description;  // empty for a threshold, whose metric is the rule's name
  bool repeatsAnEvent = false;
  // An earlier release allowed a custom rule of this name, which then replaces this one.
  bool yieldsToCustomRule = false;
};
constexpr BuiltIn builtIns[] = {
    {"node-down", 30s, "A node does not respond.", true},
    {"quorum-lost", 30s, "Half of the nodes or more are unreachable."},
    {"mesh-down", 30s, "The overlay network does not reach a node that is up."},
    {"engine-down", 30s, "The Docker Engine of a node does not respond."},
    {"service-degraded", 5min, "A service has fewer healthy tasks than it should."},
    {"deploy-failed", 0s, "An update of a service failed, and was paused or rolled back."},
    {"crash-loop", 0s, "A service or a container failed 5 times in 10 minutes."},
    {"container-unhealthy", 2min, "A container that belongs to no service is unhealthy.", false,
     true},
    {"disk", 1min, {}, true},
    {"memory", 5min, {}},
    {"cpu", 15min, {}},
    {"route-down", 1min, "A route cannot serve requests, or its labels are invalid.", false, true},
    {"route-errors", 0s, "Over 5% of at least 100 requests to a route failed in 5 minutes."},
    {"certificate", 0s, "An HTTPS certificate expires within 14 days.", true},
    {"sync-failed", 10min, "The backups of a volume, a node pool or a DNS zone keep failing.",
     true},
    {"cron-failed", 0s, "The last run of a scheduled job failed, timed out or was missed.", false,
     true},
    {"volume-lost", 0s, "A volume is missing, empty or replaced on its home.", true, true},
    {"volume-unprotected", 1min,
     "A volume's labels are invalid, its snapshots fail, or its backups fail a check or a drill.",
     true, true}};

const BuiltIn* findBuiltIn(std::string_view name) {
  const auto* found = std::ranges::find(builtIns, name, &BuiltIn::name);
  return found == std::end(builtIns) ? nullptr : found;
}

bool isBuiltIn(std::string_view name, const Rule& rule) {
  const BuiltIn* builtIn = findBuiltIn(name);
  return builtIn && (!builtIn->yieldsToCustomRule || rule.metric.empty());
}

Rule defaultsOf(std::string_view name) {
  const BuiltIn* builtIn = findBuiltIn(name);
  if (!builtIn) return {.duration = customRuleDuration};
  if (!builtIn->description.empty()) return {.duration = builtIn->duration};
  return {true, std::string(name), builtInThreshold, builtIn->duration};
}

void require(bool holds, const std::string& complaint) {
  if (!holds) throw base::ApiError(400, complaint);
}

void checkRuleName(const std::string& name) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789-_";
  require(!name.empty() && name.size() <= maxRuleName && name.front() != '-' &&
              name.find_first_not_of(allowed) == std::string::npos,
          "a rule's name must have 1 to 64 lowercase letters, digits, '-' or '_', and must not "
          "start with '-'");
  require(name != allRules, "a rule must not be named all, which silences use for all rules");
}

void checkRule(const std::string& name, const Rule& rule) {
  checkRuleName(name);
  const BuiltIn* builtIn = isBuiltIn(name, rule) ? findBuiltIn(name) : nullptr;
  if (builtIn && !builtIn->description.empty()) {
    require(rule.metric.empty() && rule.above == 0 && rule.filter.empty(),
            "rule " + name + " has no threshold; only Enabled and For can be changed");
    return;
  }
  if (!builtIn && rule.metric.empty())
    throw base::ApiError(404,
                         "no such alert rule: " + name + "; a new rule requires Metric and Above");
  require(rule.metric == "cpu" || rule.metric == "memory" || rule.metric == "disk",
          "Metric must be cpu, memory or disk");
  require(rule.above >= 1 && rule.above <= 99, "Above must be a whole percentage from 1 to 99");
  const std::optional<Filter> filter = Filter::parse(rule.filter);
  if (!filter)
    throw base::ApiError(400,
                         "Filter must be node=, container=, service= or stack= with a name, or "
                         "node.label= or label= with KEY or KEY=VALUE");
  require(
      !builtIn || (rule.metric == name && !filter->selectsContainers()),
      "rule " + name + " watches the " + name + " use of nodes; create a rule with another name");
  require(rule.metric != "disk" || !filter->selectsContainers(),
          "the metric disk applies only to nodes");
}

Rule changedRule(const std::string& name, Rule rule, const api::AlertRuleChange& change) {
  rule.isEnabled = change.isEnabled.value_or(rule.isEnabled);
  if (change.above) rule.above = static_cast<int>(std::clamp<int64_t>(*change.above, -1, 100));
  if (change.metric) rule.metric = checkedLine(*change.metric, "Metric");
  if (change.filter) rule.filter = checkedLine(*change.filter, "Filter");
  if (change.duration) rule.duration = checkedDuration(*change.duration, "For");
  checkRule(name, rule);
  return rule;
}

std::string descriptionOf(std::string_view name, const Rule& rule) {
  if (const BuiltIn* builtIn = findBuiltIn(name); builtIn && rule.metric.empty())
    return std::string(builtIn->description);
  const bool isOfContainers = Filter::parse(rule.filter).value_or(Filter()).selectsContainers();
  return std::string(isOfContainers ? "A container" : "A node") + " uses over " +
         std::to_string(rule.above) + "% of its " + (rule.metric == "cpu" ? "CPU" : rule.metric) +
         ".";
}

}  // namespace

Rules withBuiltIns(Rules stored) {
  for (const BuiltIn& each : builtIns) stored.emplace(each.name, defaultsOf(each.name));
  return stored;
}

bool repeatsAnEvent(std::string_view rule) {
  const BuiltIn* builtIn = findBuiltIn(rule);
  return builtIn && builtIn->repeatsAnEvent;
}

void changeRule(Rules& stored, const std::string& name, const api::AlertRuleChange& change) {
  const auto known = stored.find(name);
  Rule rule = changedRule(name, known == stored.end() ? defaultsOf(name) : known->second, change);
  const Rules all = withBuiltIns(stored);
  require(all.contains(name) || all.size() < std::size(builtIns) + maxCustomRules,
          "the cluster already has 100 custom alert rules; remove one first");
  stored[name] = std::move(rule);
}

void removeRule(Rules& stored, const std::string& name) {
  if (stored.erase(name) == 0 && !findBuiltIn(name))
    throw base::ApiError(404, "no such alert rule: " + name);
}

api::AlertRule shownRule(std::string_view name, const Rule& rule) {
  return {.name = std::string(name),
          .description = descriptionOf(name, rule),
          .isBuiltIn = isBuiltIn(name, rule),
          .isEnabled = rule.isEnabled,
          .metric = rule.metric,
          .above = rule.above,
          .duration = base::durationText(rule.duration),
          .filter = rule.filter};
}

std::string encodeRules(const Rules& stored) {
  base::JsonWriter json;
  json.list();
  for (const auto& [name, rule] : stored) {
    json.object()
        .member("Name", name)
        .member("Enabled", rule.isEnabled)
        .member("Metric", rule.metric);
    json.member("Above", rule.above).member("For", base::durationText(rule.duration));
    json.member("Filter", rule.filter).endObject();
  }
  return json.endList().text();
}

Rules decodeRules(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  Rules stored;
  for (const rapidjson::Value& each : base::elements(json)) {
    const std::string name(base::text(each, "Name"));
    try {
      stored.emplace(
          name, changedRule(name, defaultsOf(name), base::decodeJson<api::AlertRuleChange>(each)));
    } catch (const base::ApiError&) {
      continue;  // a rule of a later release
    }
  }
  return stored;
}

}  // namespace alerts
