#pragma once

// Changes the networks, secrets, configs and services of a stack. Each function compares with what
// exists, so it can be called again after it was interrupted. They throw base::ApiError.

#include <functional>

#include "workloads/apps/stack_access.h"

namespace apps {

// The status of the error when a job that an update waits for has failed.
inline constexpr int jobFailedStatus = 424;

class StackEdits {
 public:
  // All must outlive it.
  StackEdits(Site site, Stacks& stacks, const StackAccess& access)
      : site_(site), stacks_(stacks), access_(access) {}

  // Applies the stack's current revision, and stops early once `isWanted` returns false.
  base::Task<> apply(Stack stack, std::function<bool()> isWanted);
  // Removes the networks, secrets and configs that only earlier revisions have, if they are unused.
  base::Task<> prune(Stack stack);

  // These also work on a stack without revisions.
  base::Task<> setStopped(std::string name, bool isStopped, bool liftsProtection,
                          services::Rights rights);
  base::Task<> remove(std::string name, bool liftsProtection, services::Rights rights);

 private:
  struct Rotation {
    services::DataKind kind;
    std::string before, after;  // IDs
  };
  base::Task<services::ServiceEdits::Author> authorOf(const Stack& stack) const;
  base::Task<> judgeAgain(const Stack& stack, const StackSpecs& specs);
  base::Task<> fetchSuccessorImages(const Stack& stack, const StackSpecs& wanted);
  base::Task<> applyData(services::DataKind kind, std::string name, DataSpec data,
                         std::vector<Rotation>& rotations);
  base::Task<> applyService(const Stack& stack, const LiveStack& live, std::string name,
                            std::string wanted, services::ServiceEdits::Author author);
  base::Task<> awaitJob(std::string name, const std::function<bool()>& isWanted);
  base::Task<base::Status> removeUnused(StackSpecs objects, services::Rights rights);
  base::Task<> removeData(services::DataKind kind, std::string name, services::Rights rights);
  base::Task<> removeNetwork(std::string name, services::Rights rights);
  std::string withDataIds(const std::string& spec) const;

  Site site_;
  Stacks& stacks_;
  const StackAccess& access_;
};

}  // namespace apps
