#pragma once

// The nodes that recently failed to create or start a service's task. The next task tries the other
// nodes first. Pure.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "workloads/scheduler/place.h"
#include "workloads/services/spec/task.h"

namespace services {

class Rejections {
 public:
  void add(const Task& task, base::Time now);
  bool contains(const Task& task, const std::string& node) const {
    return latest_.contains({{task.service, task.revision}, node});
  }
  // Returns the best candidate that has not rejected this task's revision recently. If all have, it
  // returns the one whose rejection is oldest. `candidates` is ordered best first and not empty.
  const scheduler::Candidate& choose(const Task& task,
                                     const std::vector<scheduler::Candidate>& candidates,
                                     base::Time now);

 private:
  void expire(base::Time now);

  using Revision = std::pair<std::string, std::string>;            // service ID and revision
  std::map<std::pair<Revision, std::string>, base::Time> latest_;  // by revision and node ID
};

}  // namespace services
