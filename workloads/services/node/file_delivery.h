#pragma once

// Brings the secrets and configs of a task to its node before its container is made, with templates
// filled in. There they are kept (file_keeper.h).

#include <set>
#include <string>

#include "base/status.h"
#include "base/task.h"
#include "cluster/causality.h"
#include "cluster/nodes.h"
#include "workloads/services/node/file_keeper.h"
#include "workloads/services/spec/task_request.h"
#include "workloads/services/spec/template.h"
#include "workloads/services/store/service_directory.h"

namespace services {

// The node of this id as templates see it.
TaskNode taskNode(const cluster::Nodes& nodes, const std::string& id);

// The trees that one task mounts.
struct TaskTrees {
  std::string task, stack;
  bool isRestricted = false;  // a non-admin wrote the task's template
  MountedTrees trees;
};

// Implemented by stacks, which store the trees. The functions throw base::ApiError.
class TreeDelivery {
 public:
  virtual ~TreeDelivery() = default;
  // Puts the content on the node, at contentPathOf().
  virtual base::Task<> deliver(TaskTrees task, cluster::Node node) = 0;
  // Merges the trees into the volumes of this container, and lets its user write them. With
  // `isEarly`, it leaves out the volumes whose files would change, and then returns false.
  virtual base::Task<bool> merge(TaskTrees task, cluster::Node node, std::string container,
                                 bool isEarly) = 0;
};

class FileDelivery {
 public:
  // All must outlive it.
  FileDelivery(const ServiceDirectory& directory, FileKeeper& here,
               const cluster::Causality& causality)
      : directory_(directory), here_(here), causality_(causality) {}

  // `service` and `task` are looked at before this first waits. `about`: the node, as templates see
  // it.
  base::Task<base::Status> send(const Service& service, const Task& task, TaskNode about,
                                cluster::Node node);
  // Brings the data directories of a stack's task up to date. It is called early, when the
  // container has been created and the task that it replaces still runs, and again before each
  // start. The early call does all that the other task cannot notice, so that the later one is
  // mostly free.
  base::Task<base::Status> merge(const Service& service, const Task& task, cluster::Node node,
                                 std::string container, bool isEarly);

  // `trees` must outlive all calls of the other functions.
  void setTrees(TreeDelivery& trees) { trees_ = &trees; }

 private:
  const DataObject* find(const TaskFile& file) const;
  Expanded filledIn(const DataObject& object, const Service& service, const Task& task,
                    const TaskNode& node, const rapidjson::Value& containerSpec) const;

  const ServiceDirectory& directory_;
  FileKeeper& here_;
  const cluster::Causality& causality_;
  TreeDelivery* trees_ = nullptr;
  std::set<std::string> merged_;  // containers that have not been started since
};

}  // namespace services
