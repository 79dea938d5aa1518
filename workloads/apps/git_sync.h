#pragma once

// Deploys the new commits of stacks that are linked to Git. The leader polls, and any node serves a
// webhook or a request. A commit is tried once, unless a user asks again.

#include <map>
#include <set>
#include <string>

#include "workloads/apps/planner.h"
#include "workloads/apps/previews.h"

namespace apps {

class GitSync : public services::GitStacks {
 public:
  // All must outlive it.
  GitSync(Site site, Stacks& stacks, Git& git, Planner& planner, Builds& builds, Previews& previews,
          const StackAccess& access, ReportFailure reportFailure);

  // Deploys the commit that the ref names now. Returns the plan, and throws base::ApiError.
  base::Task<api::Plan> sync(DeployRequest request);

  void requireLink(const std::string& stack) const override;
  base::Task<> requireUnprotected(std::string stack) const override {
    return access_.requireUnprotected(std::move(stack));
  }
  void startSync(const std::string& stack) override;

 private:
  void poll();
  void lookForCommit(const std::string& stack);
  base::Task<> cancelOutdatedBuild(std::string name);
  base::Task<> keepSyncing(std::string name);
  base::Task<> syncNewCommit(std::string name);
  base::Task<> recordResult(Stack stack, std::string commit, std::string error);

  Site site_;
  Stacks& stacks_;
  Git& git_;
  Planner& planner_;
  Builds& builds_;
  Previews& previews_;
  const StackAccess& access_;
  const ReportFailure reportFailure_;
  std::map<std::string, base::Time> polledAt_;  // by stack
  std::map<std::string, bool> syncing_;         // stacks, and whether to look once more
  std::set<std::string> requested_;             // stacks whose next sync a webhook has asked for
  std::set<std::string>
      unreachable_;  // stacks whose Error is a commit's, and whose poll has failed
  catalog::Controller controller_;
  base::Scope tasks_;
};

}  // namespace apps
