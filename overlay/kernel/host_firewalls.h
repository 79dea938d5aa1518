#pragma once

// Keeps the exceptions (exceptions.h) in the firewalls that this host runs. The calls block: for
// base::offload.

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overlay {

// Has the bridges of overlay networks whose user has chosen the name. Without a value, the host's
// firewalls get no exceptions.
using ExceptionPlan = std::optional<std::set<std::string>>;

// What the last check has done and found.
struct HostFirewalls {
  std::optional<std::chrono::steady_clock::time_point> checkedAt;
  ExceptionPlan plan;
  std::vector<std::string> faults;
  bool hadEngineRules = false;   // at any check
  bool lostEngineRules = false;  // they are gone, as after `nft flush ruleset`
};

// Does nothing unless the plan has changed, or the rules may have.
void updateHostFirewalls(HostFirewalls& state, const ExceptionPlan& plan, bool haveRulesChanged);
// Returns the faults.
std::vector<std::string> removeExceptions();

}  // namespace overlay
