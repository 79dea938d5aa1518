#pragma once

// Runs on the leader. It lists the branches of each stack that has previews, deploys them as stacks
// of their own, and removes those with their volumes. A preview does not poll by itself.

#include <map>
#include <set>
#include <string>

#include "workloads/apps/model/preview.h"
#include "workloads/apps/planner.h"
#include "workloads/apps/stack_edits.h"

namespace apps {

class Previews {
 public:
  // All must outlive it.
  Previews(Site site, const Stacks& stacks, Git& git, Planner& planner, Builds& builds,
           StackEdits& edits, ReportFailure reportFailure);

  // Returns the ID and the object.
  std::optional<std::pair<std::string, PreviewSet>> find(const std::string& stack) const;
  // Changes the object unless it is gone. `change` may run several times.
  base::Task<> update(std::string id, std::function<void(PreviewSet&)> change);
  // Has the leader list the stack's branches now.
  base::Task<> refresh(std::string stack);

 private:
  struct Listing {
    base::Time at;
    uint64_t refreshes = 0;
  };
  void reconcile();
  base::Task<> guarded(std::string key, base::Task<> work);
  base::Task<> list(std::string id, PreviewSet set);
  base::Task<> deploy(std::string id, PreviewSet set, Preview preview);
  bool isOwnStack(const PreviewSet& set, const Preview& preview) const;
  DeployRequest requestFor(const PreviewSet& set, const Preview& preview) const;
  base::Task<> remove(std::string id, PreviewSet set, Preview preview);
  base::Task<> removeVolumes(std::string stack);

  Site site_;
  const Stacks& stacks_;
  Git& git_;
  Planner& planner_;
  Builds& builds_;
  StackEdits& edits_;
  const ReportFailure reportFailure_;
  std::map<std::string, Listing> listings_;  // by the object's ID
  std::set<std::string> busy_;               // IDs of objects, and names of stacks
  catalog::Controller controller_;
};

}  // namespace apps
