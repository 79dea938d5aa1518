#pragma once

// The condition of each rule, as a function of the facts. Pure.

#include <map>
#include <set>
#include <string>

#include "operations/alerts/alert.h"
#include "operations/alerts/facts.h"
#include "operations/alerts/rule.h"

namespace alerts {

struct Finding {
  // If false, the subject is between failing and healthy: no alert fires, and none resolves.
  bool isFailing = false;
  std::string message;
  std::string owner = {};  // as in Alert
};

// A subject without a finding is healthy, unless its rule is undecided.
struct Findings {
  std::map<Subject, Finding> bySubject;
  std::set<std::string> undecidedRules;
};

// Without a quorum, only quorum-lost is checked.
Findings findingsOf(const Rules& rules, const Facts& facts);

}  // namespace alerts
