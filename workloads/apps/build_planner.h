#pragma once

// The part of a deploy that concerns `build`: where each image comes from. A client has built it, a
// builder builds it from the commit, or the current revision has it. All builds end, and their
// images have a second copy, before the revision is stored.

#include "workloads/apps/builds.h"
#include "workloads/apps/model/bake_file.h"
#include "workloads/apps/sources.h"

namespace apps {

class BuildPlanner {
 public:
  // All must outlive it.
  BuildPlanner(Site site, const Stacks& stacks, Git& git, Builds& builds, BuiltImages& images)
      : site_(site), stacks_(stacks), git_(git), builds_(builds), images_(images) {}

  struct Project {
    const docker::ComposeProject& files;
    const std::string& json;  // Compose's output
    const std::vector<ServiceBuild>& builds;
    bool isPreview;
  };
  // Puts the images into the draft's specs. Throws base::ApiError. The arguments must outlive the
  // task.
  base::Task<> provide(const DeployRequest& request, const Project& project, Draft& draft);

  base::Task<> requireImages(const StackSpecs& specs) { return images_.requireAll(specs); }
  bool isRunning(const std::string& stack) const { return builds_.runningOf(stack).has_value(); }
  // Returns the commit that is being built, or whose images are being copied, or an empty string.
  std::string pendingCommit(const Stack& stack) const;

 private:
  base::Task<BuiltImageMap> adoptClientImages(const DeployRequest& request, const Project& project);
  base::Task<BuiltImageMap> buildCommit(const DeployRequest& request, const Project& project,
                                        Draft& draft);
  base::Task<std::string> readSecret(const DeployRequest& request, const Project& project,
                                     std::string key);
  static base::Task<std::map<std::string, std::string>> readDockerfiles(GitCommit& commit,
                                                                        const BakeFile& file);
  std::vector<std::string> imagesOfCluster(const BakeFile& file) const;

  Site site_;
  const Stacks& stacks_;
  Git& git_;
  Builds& builds_;
  BuiltImages& images_;
};

}  // namespace apps
