#pragma once

// While the cluster has no majority nobody drives services. Then each node starts its own tasks
// again that have ended, in the containers that they have. None is moved or replaced, so there is
// never one more than before.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "workloads/services/node/file_delivery.h"
#include "workloads/services/spec/task.h"
#include "workloads/services/store/service_directory.h"

namespace services {

// Of one node's containers the tasks that have ended and are the last ones of their places there.
// `isWanted`: whether a task is to run, as far as is known.
std::vector<Task> endedTasks(const std::string& node,
                             const catalog::ContainerIndex::Owned& containers,
                             const std::function<bool(const Task&)>& isWanted);

class LocalRestarts {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    const catalog::ContainerIndex& index;
    const ServiceDirectory& directory;
    FileDelivery& files;
  };
  // All must outlive it.
  explicit LocalRestarts(Parts parts);

 private:
  struct Restarts {
    base::Time notBefore;
    uint64_t count = 0;
  };
  void reconcile();
  bool isWanted(const Task& task) const;
  base::Task<> startAgain(Task task);

  Parts parts_;
  std::map<std::string, Restarts> restarts_;  // by container, since there is no majority
  catalog::Controller controller_;
};

}  // namespace services
