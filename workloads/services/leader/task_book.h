#pragma once

// The tasks that the node which drives services sees to, by id, service and container. It tells of
// each in a record, from which it can be taken up by another node.

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/records.h"
#include "workloads/services/spec/task.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class TaskBook {
 public:
  // `changed` is told whose task has changed. `records` must outlive it.
  TaskBook(cluster::Records& records, std::function<void(const std::string& service)> changed)
      : records_(records), changed_(std::move(changed)) {}

  const ServiceDirectory::Tasks& tasksOf(const std::string& service) const;
  std::vector<std::string> services() const;  // that have tasks, be they gone
  std::vector<std::string> tasks() const;     // their ids
  std::vector<const Task*> withContainers() const;

  // Returns the tasks of this task's slot, itself included. A global service has only one slot.
  std::vector<const Task*> inSlotOf(const Task& task) const;

  // Nothing if there is none. Until it is erased.
  Task* find(std::string_view id);
  Task* ofContainer(std::string_view container);

  Task& add(Task task);
  // Each of these tells all of the task as it is by then.
  void put(const Task& task);
  void enter(Task& task, State state, std::string error = {});
  void erase(std::string id);
  // Says nothing yet.
  void setContainer(Task& task, const std::string& container);
  void clearContainer(Task& task) { taskOf_.erase(std::exchange(task.container, {})); }

  // Records of ours of tasks that are no more.
  void eraseUnknown(const std::vector<std::string>& tasks);
  void clear(bool eraseRecords);

 private:
  cluster::Records& records_;
  std::function<void(const std::string& service)> changed_;
  std::map<std::string, ServiceDirectory::Tasks, std::less<>> tasks_;           // by service
  std::map<std::string, std::string, std::less<>> serviceOf_;                   // by task
  std::map<std::string, std::string, std::less<>> taskOf_;                      // by container
  std::map<std::pair<std::string, uint64_t>, std::vector<const Task*>> slots_;  // by service, slot
};

}  // namespace services
