#pragma once

// Swarm mode's words for where tasks may be: "node.labels.zone==east", and keys to spread over. As
// rules of ours (labels/rule.h). Pure.

#include <string>
#include <string_view>
#include <vector>

#include "labels/policy.h"
#include "labels/rule.h"

namespace services {

struct Constraint {
  labels::Rule rule;
  std::string fault;  // why it is none; then the rule means nothing
};
// KEY==VALUE or KEY!=VALUE. The value is a whole one, in any case of letters. A node without such a
// label is as one whose label is empty.
Constraint readConstraint(std::string_view text);
labels::Policy withConstraints(labels::Policy policy, const std::vector<std::string>& constraints);

// Returns the label that a spread preference names, as labels::Policy::spreadBy has it. The result
// is empty unless the descriptor is node.labels.KEY or engine.labels.KEY.
std::string spreadLabel(std::string_view descriptor);

}  // namespace services
