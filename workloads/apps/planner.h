#pragma once

// Serves a deploy or a rollback on whichever node receives it: loads, maps and checks the stack,
// computes the plan, and stores a revision for the leader to apply. Nothing is written unless
// every step passes. The functions return the plan, and throw base::ApiError.

#include "workloads/apps/build_planner.h"
#include "workloads/apps/checks.h"
#include "workloads/apps/mount_planner.h"
#include "workloads/apps/sources.h"
#include "workloads/apps/stack_access.h"

namespace apps {

class Planner {
 public:
  // All must outlive it.
  Planner(Site site, Stacks& stacks, Sources& sources, Checks& checks, const StackAccess& access,
          MountPlanner& mounts, BuildPlanner& builds, std::string composeProgram)
      : site_(site),
        stacks_(stacks),
        sources_(sources),
        checks_(checks),
        access_(access),
        mounts_(mounts),
        builds_(builds),
        composeProgram_(std::move(composeProgram)) {}

  base::Task<api::Plan> deploy(DeployRequest request);
  // Without `to`, it goes back to the last earlier revision that was deployed.
  base::Task<api::Plan> rollBack(DeployRequest request, std::optional<uint64_t> to);
  // Stores the current revision again, with this image for one service. Returns false if no
  // revision has the service.
  base::Task<bool> updateImage(std::string service, std::string image);
  // Returns an empty string for a service that is in no stack.
  std::string stackOf(const std::string& name) const;

 private:
  Draft begin(const DeployRequest& request) const;
  base::Task<> interpret(const DeployRequest& request, const docker::ComposeProject& project,
                         Draft& draft);
  void checkVariables(const DeployRequest& request, const std::vector<std::string>& warnings,
                      Draft& draft) const;
  void checkEdits(const DeployRequest& request, Draft& draft) const;
  base::Task<> load(const DeployRequest& request, Draft& draft);
  base::Task<> plan(const DeployRequest& request, Draft& draft);
  base::Task<> judge(const DeployRequest& request, const StackSpecs& wanted, Draft& draft);
  base::Task<> store(const DeployRequest& request, Draft& draft);
  base::Task<> create(Draft& draft);

  Site site_;
  Stacks& stacks_;
  Sources& sources_;
  Checks& checks_;
  const StackAccess& access_;
  MountPlanner& mounts_;
  BuildPlanner& builds_;
  const std::string composeProgram_;
};

}  // namespace apps
