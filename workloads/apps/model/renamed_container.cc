#include "workloads/apps/model/renamed_container.h"

#include <algorithm>

#include "labels/decode.h"
#include "labels/fields.h"
#include "labels/network_policy.h"

namespace apps {
namespace {

bool policyNames(const std::string& policy, const std::string& container) {
  try {
    return std::ranges::any_of(labels::parsePolicyTo(policy), [&container](const auto& each) {
      return each.peer == labels::PolicyEntry::Peer::container && each.name == container;
    });
  } catch (const labels::BadValue&) {
    return false;  // an invalid policy matches no container
  }
}

}  // namespace

std::string labelNeedingName(const labels::Labels& given, const std::string& before,
                             const std::string& after) {
  const auto needsName = [&](const labels::Rule& rule) {
    return !rule.soft && rule.field == labels::field::container && labels::speaksOf(rule, before) &&
           !labels::speaksOf(rule, after);
  };
  for (const auto& [key, value] : given) {
    const bool isPolicy = key == labels::policyFromLabel || key == labels::policyToLabel;
    if (isPolicy && policyNames(value, before)) return key;
    if (key.starts_with("io.drover.lb.") && key.ends_with(".service") && value == before)
      return key;
    if (key.contains("affinit") &&
        std::ranges::any_of(labels::decode(labels::Labels{{key, value}}).policy.affinities,
                            needsName))
      return key;
  }
  return {};
}

}  // namespace apps
