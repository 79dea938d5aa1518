#pragma once

// The response of `docker drover why`: the steps up to the first one that fails. Pure.

#include <string>
#include <vector>

#include "operations/diagnosis/finding.h"
#include "workloads/scheduler/place.h"

namespace diagnosis {

struct Explanation {
  std::string kind;  // "container", "service" or "url"
  std::string name;
  Findings steps = {};
  scheduler::Placement placement = {};  // how the scheduler judges each node now
  std::vector<std::string> logs = {};   // the last lines of a container that has failed
  bool hasFailed() const { return worstOf(steps) == Severity::failure; }
};

api::Explanation shownExplanation(const Explanation& explanation);

}  // namespace diagnosis
