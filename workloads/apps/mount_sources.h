#pragma once

// Finds the local files of each relative bind mount: in the client's listings, in a Git commit, or
// among the project's files. The functions throw base::ApiError, and their arguments must outlive
// their tasks.

#include "workloads/apps/content_copies.h"
#include "workloads/apps/model/mounted_paths.h"
#include "workloads/apps/sources.h"

namespace apps {

class MountSources {
 public:
  // All must outlive it.
  MountSources(base::Loop& loop, const Stacks& stacks, ContentCopies& copies)
      : loop_(loop), stacks_(stacks), copies_(copies) {}

  // Both need the stack's lock, so that nothing is collected before its tree is stored.
  // `model` is Compose's output. It stores the files on this node, and their listings in the draft.
  base::Task<MountedPaths> read(const DeployRequest& request, const docker::ComposeProject& project,
                                const Json& model, Draft& draft);
  // Stores objects on this node. The draft gets the texts of trees, as far as they are small.
  base::Task<> keep(docker::Objects trees, docker::Objects chunks, Draft& draft);

 private:
  struct Reading {
    const DeployRequest& request;
    const docker::ComposeProject& project;
    Draft& draft;
    Content earlier;              // of the current revision
    docker::Objects chunks = {};  // of the project's files
  };
  base::Task<docker::FileTree> listing(std::string stack, std::string hash, std::string name);
  base::Task<docker::FileTree> earlierFiles(Reading& reading, std::string name);
  base::Task<> keepOuterVolumes(Reading& reading, MountedPaths& paths);
  base::Task<docker::FileTree> localFiles(Reading& reading, std::string name);

  base::Loop& loop_;
  const Stacks& stacks_;
  ContentCopies& copies_;
};

}  // namespace apps
