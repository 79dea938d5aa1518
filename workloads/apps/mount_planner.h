#pragma once

// The part of a deploy that concerns relative bind mounts: what each becomes, whether the deploy
// would overwrite, hide or detach data, and the copies of its files. The functions throw
// base::ApiError, and their arguments must outlive their tasks.

#include "workloads/apps/model/data_changes.h"
#include "workloads/apps/mount_delivery.h"
#include "workloads/apps/mount_sources.h"

namespace apps {

class MountPlanner {
 public:
  // All must outlive it.
  MountPlanner(Site site, const Stacks& stacks, ContentCopies& copies, MountDelivery& delivery)
      : site_(site),
        stacks_(stacks),
        copies_(copies),
        delivery_(delivery),
        sources_(site.context.loop, stacks, copies) {}

  // Maps Compose's output to the draft's specs.
  base::Task<> map(const DeployRequest& request, const docker::ComposeProject& project,
                   const std::string& json, Draft& draft);
  // Adds the conflicts, and what needs --force, to the plan. Throws instead unless it is a dry run.
  base::Task<> check(const DeployRequest& request, const StackSpecs& live, Draft& draft);
  // Stores the draft's files on two nodes.
  base::Task<> secure(const Draft& draft);

 private:
  bool hasSubpaths(const std::string& volume) const;
  void checkNewVolumes(const MountedPaths& paths, const StackSpecs& live, Draft& draft) const;
  base::Task<> findOuterVolumes(const std::string& stack, MountedPaths& paths);
  base::Task<Names> separateVolumes(const std::string& stack, const MountedPaths& paths);
  base::Task<> checkVolume(const DeployRequest& request, MergeJob job, std::vector<LostPath> lost,
                           Draft& draft);

  Site site_;
  const Stacks& stacks_;
  ContentCopies& copies_;
  MountDelivery& delivery_;
  MountSources sources_;
};

}  // namespace apps
