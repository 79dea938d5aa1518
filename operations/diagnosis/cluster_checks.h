#pragma once

// The checks of `doctor` that compare nodes or concern the whole cluster. Pure.

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "operations/diagnosis/host_checks.h"

namespace diagnosis {

struct MemberFacts {
  std::string name;
  bool isUp = true;
  std::string version;     // of its droverd
  Settings settings = {};  // empty if it has not reported them
  // By how much its clock is ahead of the clock of the node that compares.
  std::optional<std::chrono::milliseconds> clockOffset = {};
};

// `pinnedServices` are those whose only replica has a local volume. `othersUp` has an entry for
// each node of another environment, which counts only toward the quorum.
Findings checkCluster(const std::vector<MemberFacts>& members,
                      const std::vector<std::string>& pinnedServices,
                      const std::vector<bool>& othersUp = {});

}  // namespace diagnosis
