#pragma once

// Brings the trees of a stack to the nodes of its tasks: content as files that the container
// mounts, and data as a merge into its volume. The functions throw base::ApiError.

#include "workloads/apps/content_copies.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/stack_access.h"
#include "workloads/apps/tools/merge_runner.h"

namespace apps {

class MountDelivery : public services::TreeDelivery {
 public:
  // All must outlive it.
  MountDelivery(Site site, const Stacks& stacks, const StackAccess& access, ContentCopies& copies);

  base::Task<> deliver(services::TaskTrees task, cluster::Node node) override;
  base::Task<bool> merge(services::TaskTrees task, cluster::Node node, std::string container,
                         bool isEarly) override;

  // Runs a job that does not write on each node that has the volume `job.volume`.
  base::Task<MergeReport> examine(std::string stack, MergeJob job);
  // Merges the trees of the stack's running tasks again. A task that failed to replace one of them
  // has left its own files in the volume.
  base::Task<> restoreVolumes(std::string stack);

  // Returns whether the node's engine can mount a part of a volume.
  bool hasSubpaths(const cluster::NodeId& node) const;

 private:
  void requireReadable(const services::TaskTrees& task) const;
  JsonEdit requestFor(const std::string& stack, const MergeJob& job) const;
  base::Task<std::string> deliverHere(std::string request);
  base::Task<std::string> mergeHere(std::string request);

  Site site_;
  const Stacks& stacks_;
  const StackAccess& access_;
  ContentCopies& copies_;
  MergeRunner runner_;
};

}  // namespace apps
