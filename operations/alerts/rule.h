#pragma once

// The built-in rules, the changes that users make to them, and custom thresholds. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "clients/api/alerts.h"
#include "cluster/catalog/object_kind.h"
#include "operations/alerts/fields.h"

namespace alerts {

struct Rule {
  bool isEnabled = true;
  std::string metric = {};  // cpu, memory or disk; empty for a rule without a threshold
  int above = 0;            // percent
  seconds duration{0};      // for which the condition must hold before the alert fires
  std::string filter = {};  // see filter.h

  bool operator==(const Rule&) const = default;
};
using Rules = std::map<std::string, Rule, std::less<>>;  // by name

// Returns the built-in rules, overlaid with the stored ones.
Rules withBuiltIns(Rules stored);
// Returns whether hooks have an older event for the same incident.
bool repeatsAnEvent(std::string_view rule);

// Changes or creates a rule. Throws base::ApiError.
void changeRule(Rules& stored, const std::string& name, const api::AlertRuleChange& change);
// Removes a custom rule, or resets a built-in one. Throws base::ApiError.
void removeRule(Rules& stored, const std::string& name);

api::AlertRule shownRule(std::string_view name, const Rule& rule);

std::string encodeRules(const Rules& stored);
// Skips invalid rules.
Rules decodeRules(std::string_view json);

// One object holds the custom rules and the changed built-in ones.
inline constexpr catalog::ObjectKind<Rules> rulesKind{
    "alert/rules",
    [](std::string_view, const auto& stored) { return std::optional(decodeRules(stored.value)); },
    encodeRules};

}  // namespace alerts
