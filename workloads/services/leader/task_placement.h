#pragma once

// Chooses the node of a task: the one that has its volumes, bind mounts or host ports, or else the
// scheduler's best one.

#include <map>
#include <string>

#include "base/loop.h"
#include "labels/policy.h"
#include "workloads/scheduler/scheduler.h"
#include "workloads/services/leader/task_book.h"
#include "workloads/services/leader/volume_homes.h"
#include "workloads/services/plan/rejections.h"

namespace services {

class TaskPlacement {
 public:
  // All must outlive it.
  TaskPlacement(const base::Loop& loop, scheduler::Scheduler& scheduler, const VolumeHomes& homes,
                const ServiceDirectory& directory, TaskBook& tasks)
      : loop_(loop), scheduler_(scheduler), homes_(homes), directory_(directory), tasks_(tasks) {}

  struct Choice {
    std::string node;          // empty: the task stays pending
    std::string why = {};      // in that case
    bool holdsForAll = false;  // no other slot of the service finds a node either
    bool stopsFirst = false;   // the node has room only after the replaced task has stopped
    std::string warning = {};  // names the data that stays on the slot's previous node
  };
  Choice choose(const Service& service, const Task& task, const labels::Policy& policy);
  // Returns the running task that `task` is to replace, or nullptr.
  const Task* replacedBy(const Task& task) const;
  // Returns the policy for that node. A task that starts only after its predecessor has stopped may
  // use the predecessor's ports and reservations.
  labels::Policy policyOn(const Task& task, labels::Policy policy, const std::string& node) const;
  // The task's node has failed to create or start it.
  void rejected(const Task& task) { rejections_.add(task, loop_.now()); }
  // Returns whether the task's rejection is expected on some nodes, and another node is yet to be
  // tried: a new service does not know which node has the source of its bind mount, and a task
  // without data can avoid a full disk.
  bool triesAnotherNode(const Service& service, const Task& task, const labels::Policy& policy,
                        const std::string& error);

 private:
  Choice chooseForRun(const Service& service, const Task& task, labels::Policy policy,
                      const std::string& home, const std::string& volumeHome);
  Choice choosePrevious(const Service& service, const Task& task, const labels::Policy& policy,
                        const std::string& node, bool isInUse);
  Choice chooseAnyNode(const Service& service, const Task& task, const labels::Policy& policy,
                       bool hasBinds);
  Choice chooseHome(const Service& service, const Task& task, const labels::Policy& policy,
                    const std::vector<std::string>& volumes);
  Choice chooseForGroup(const Service& service, const Task& task, labels::Policy policy,
                        const std::vector<std::string>& volumes);
  std::string chooseHolder(const Service& service, const Task& task, const labels::Policy& policy,
                           const TaskVolumes& volumes);
  std::string chooseBySharedDirectory(const Service& service, const Task& task,
                                      labels::Policy policy);
  scheduler::Placement placeOn(const Service& service, const Task& task,
                               const labels::Policy& policy, const std::string& node);
  // Returns the node on which the service runs, or last ran with its bind mount, or an empty
  // string.
  std::string nodeOf(const Service& service) const;
  const Task* previousOf(const Task& task) const;
  std::string assignedNode(const std::string& volume) const;

  const base::Loop& loop_;
  scheduler::Scheduler& scheduler_;
  const VolumeHomes& homes_;
  const ServiceDirectory& directory_;
  TaskBook& tasks_;
  Rejections rejections_;
  // By volume, the task that was placed with it last. Its volume may not exist yet.
  std::map<std::string, std::string> assigned_;
};

}  // namespace services
