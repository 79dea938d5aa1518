#pragma once

// What the leader does with a stack's data before it applies a revision: it takes a snapshot, or
// for a rollback with data, stops the stack and restores one.

#include <functional>
#include <string>

#include "workloads/apps/stacks.h"

namespace apps {

class RevisionData {
 public:
  // All must outlive it.
  RevisionData(Site site, Stacks& stacks) : site_(site), stacks_(stacks) {}

  // Returns why the revision has failed, or an empty string. Throws if it has to be repeated.
  base::Task<std::string> prepare(Stack stack, std::function<bool()> isWanted);

 private:
  base::Task<> takeSnapshot(const Stack& stack);
  base::Task<> fetchImages(const Stack& stack);
  base::Task<> restore(const Stack& stack, const std::function<bool()>& isWanted);
  base::Task<> setStopped(std::string stack, bool isStopped);
  base::Task<> awaitNoTasks(std::string stack);
  base::Task<> edit(const Stack& stack, std::function<void(Revision&)> change);

  Site site_;
  Stacks& stacks_;
};

}  // namespace apps
