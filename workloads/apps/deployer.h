#pragma once

// Runs on the leader. It applies each stack's current revision, waits for the services, and stores
// the result. The revision's state is all that a new leader needs to continue.

#include <map>
#include <set>
#include <string>

#include "workloads/apps/mount_delivery.h"
#include "workloads/apps/revision_data.h"
#include "workloads/apps/stack_edits.h"

namespace apps {

class Deployer {
 public:
  // All must outlive it.
  Deployer(Site site, Stacks& stacks, PortProbes& portProbes, StackEdits& edits,
           MountDelivery& delivery, ReportFailure reportFailure);

 private:
  // What the leader does next for a revision. With neither member set, it applies the revision.
  struct Step {
    Verdict verdict = {};
    std::vector<std::string> removals = {};  // names of services
  };
  std::optional<Step> stepWhileConverging(const Stack& stack);
  void reconcile();
  base::Task<> work(Stack stack, Step step);
  base::Task<> removeServices(std::vector<std::string> names);
  base::Task<> storeServedPorts(const Stack& stack);
  base::Task<> apply(const Stack& stack);
  std::map<std::string, std::string> portWarnings(const Revision& revision);
  base::Task<> finish(const Stack& stack, std::string error);
  base::Task<> collectContent();

  Site site_;
  Stacks& stacks_;
  PortProbes& portProbes_;
  StackEdits& edits_;
  MountDelivery& delivery_;
  const ReportFailure reportFailure_;
  RevisionData data_{site_, stacks_};
  std::set<std::string> busy_;                           // names of stacks
  std::map<std::string, base::Time> orphans_;            // content of no revision, and since when
  std::map<std::string, Stacks::ReadyTimes> lastReady_;  // by stack, while it converges
  catalog::Controller controller_, collector_;
};

}  // namespace apps
