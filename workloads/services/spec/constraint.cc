#include "workloads/services/spec/constraint.h"

#include <algorithm>
#include <array>
#include <utility>

#include "labels/text.h"

namespace services {
namespace {

constexpr std::string_view nodeLabels = "node.labels.", engineLabels = "engine.labels.";
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> keys{{
    {"node.id", "node.id"},
    {"node.hostname", "node.name"},
    {"node.ip", "node.ip"},
    {"node.role", "node.role"},
    {"node.platform.os", "node.os"},
    {"node.platform.arch", "node.arch"},
}};

// As rules call it; empty if there is no such key.
std::string fieldOf(std::string_view key) {
  std::string lower = labels::lowered(key);
  for (const auto& [name, field] : keys) {
    if (lower == name) return std::string(field);
  }
  if (lower.starts_with(nodeLabels) && lower.size() > nodeLabels.size())
    return "node.label." + std::string(key.substr(nodeLabels.size()));
  if (lower.starts_with(engineLabels) && lower.size() > engineLabels.size())
    return "engine.label." + std::string(key.substr(engineLabels.size()));
  return {};
}

std::string_view architecture(std::string_view value) {
  if (labels::equalIgnoringCase(value, "x86_64")) return "amd64";
  if (labels::equalIgnoringCase(value, "aarch64")) return "arm64";
  return value;
}

}  // namespace

Constraint readConstraint(std::string_view text) {
  Constraint constraint;
  size_t equal = text.find("=="), unequal = text.find("!=");
  size_t at = std::min(equal, unequal);
  if (at == text.npos || at == 0) {
    constraint.fault = "constraint expected one operator from ==, !=";
    return constraint;
  }
  std::string_view key = labels::trimmed(text.substr(0, at));
  std::string_view value = labels::trimmed(text.substr(at + 2));
  std::string field = fieldOf(key);
  if (field.empty()) {
    constraint.fault = "constraint key \"" + std::string(key) +
                       "\" is not one of node.id, node.hostname, node.ip, node.role, "
                       "node.platform.os, node.platform.arch, node.labels.KEY, engine.labels.KEY";
    return constraint;
  }
  if (field == "node.arch") value = architecture(value);
  bool isNot = at == unequal;
  // A node that was given no role is both.
  if (field == "node.role" && isNot) {
    value = labels::equalIgnoringCase(value, "manager") ? "worker" : "manager";
    isNot = false;
  }
  constraint.rule.field = std::move(field);
  constraint.rule.op = isNot ? labels::Rule::Op::isNot : labels::Rule::Op::is;
  // An empty value is one that nobody has.
  if (value.empty()) {
    constraint.rule.op = isNot ? labels::Rule::Op::exists : labels::Rule::Op::absent;
  } else {
    constraint.rule.values.push_back(labels::Pattern::literal(value, labels::Case::ignored));
  }
  return constraint;
}

std::string spreadLabel(std::string_view descriptor) {
  std::string field = fieldOf(labels::trimmed(descriptor));
  for (std::string_view prefix : {"node.label.", "engine.label."}) {
    if (field.starts_with(prefix)) return field.substr(prefix.size());
  }
  return {};
}

labels::Policy withConstraints(labels::Policy policy, const std::vector<std::string>& constraints) {
  for (const std::string& each : constraints)
    policy.constraints.push_back(readConstraint(each).rule);
  return policy;
}

}  // namespace services
