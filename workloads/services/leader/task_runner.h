#pragma once

// Carries out what is wanted of tasks: finds a node for each, has its container made and started
// there, learns how it does, and stops and removes it. Only the node that drives services does
// this.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/container_record.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "cluster/records.h"
#include "overlay/model/network_directory.h"
#include "workloads/orchestrator/create/container_create.h"
#include "workloads/scheduler/scheduler.h"
#include "workloads/services/leader/task_book.h"
#include "workloads/services/leader/task_placement.h"
#include "workloads/services/node/file_delivery.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/task.h"
#include "workloads/services/spec/task_request.h"
#include "workloads/services/store/service_access.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class TaskRunner {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    cluster::Records& records;
    catalog::ContainerIndex& index;
    const catalog::Locator& locator;
    const ServiceDirectory& directory;
    const overlay::NetworkDirectory& networks;
    scheduler::Scheduler& scheduler;
    orchestrator::ContainerCreate& creation;
    FileDelivery& files;
    VolumeHomes& homes;
    const ServiceAccess& access;
    std::function<void(const std::string& service)> changed;  // a task of it
    std::function<std::string()> logDriver;                   // TaskDefaults.LogDriver, JSON
  };
  // All must outlive it.
  explicit TaskRunner(Parts parts);
  TaskRunner(const TaskRunner&) = delete;
  TaskRunner& operator=(const TaskRunner&) = delete;

  const TaskBook& tasks() const { return tasks_; }

  // Transfers an image to the node, or else pulls it there. `auth` is for X-Registry-Auth.
  base::Task<base::Status> fetchImage(std::string image, cluster::Node node, std::string auth);

  // One that another node has driven, or whose container was found.
  void adopt(Task task);
  // Records of ours of tasks that are no more.
  void eraseUnknown(const std::vector<std::string>& tasks) { tasks_.eraseUnknown(tasks); }
  void carryOut(const Service& service, const Order& order);
  // Stores the node of each running task of the service as the home of its volumes.
  void confirmHomes(const std::string& service);
  // Notes in each running task whose node meets the service's constraints that it does.
  void confirmConstraints(const Service& service, const PlanNodes& nodes);
  // A task's container has changed, or is gone.
  void learn(const cluster::NodeId& owner, const std::string& container,
             const catalog::ContainerFacts& facts);
  void forget(const cluster::NodeId& owner, const std::string& container);
  // All nodes have told of their containers: those that we miss are gone, unless their nodes say
  // otherwise.
  void forgetMissing();
  // Retries steps that had to wait, such as finding a node. Returns whether a task still waits.
  bool tryAgain();
  // What a task's container asks for, and what its service asks for beside.
  TaskRequest request(const Service& service, const Task& task) const;
  labels::Policy policyOf(const Service& service, const Task& task) const;
  // Somebody else does it from now on. Nothing that runs ends.
  void giveUp(bool eraseRecords);

 private:
  using Step = base::Task<> (TaskRunner::*)(std::string id);

  bool isSettled(const std::string& id);
  void erase(std::string id);
  void advance(const std::string& id);
  Step nextStep(const Task& task) const;
  base::Task<> carry(std::string id);
  bool place(Task& task);
  std::string networkName(const std::string& reference) const;

  // Sends or merges the task's files, and tries again while its node is unavailable.
  using Delivery = std::function<base::Task<base::Status>(const Service&, const Task&)>;
  base::Task<base::Status> deliver(std::string id, const Delivery& step);
  base::Task<> make(std::string id);
  base::Task<bool> storeHomes(Task task, bool onlyUnknown);
  base::Task<> storeHomesOfRunning(Task task, bool onlyUnknown);
  // Returns the ID of a task that is being removed and still uses this one's data, if there is one.
  std::string leavingWriter(const Task& task);
  base::Task<> start(std::string id);
  base::Task<> stop(std::string id);
  base::Task<> remove(std::string id);
  base::Task<> end(std::string id);
  base::Task<> endAlone(std::string id);
  base::Task<> stopAgain(std::string id);
  base::Task<> lookFor(std::string id);
  base::Task<> removeUnstarted(cluster::NodeId owner, std::string container);
  base::Task<> removeDuplicate(cluster::NodeId owner, std::string container);

  Parts parts_;
  TaskBook tasks_;
  TaskPlacement placement_;
  std::map<std::string, scheduler::Scheduler::Reservation> reserved_;  // by task
  std::set<std::string> busy_;       // tasks for which a step is under way
  std::set<std::string> missing_;    // tasks of whose containers nobody tells
  std::set<std::string> unhealthy_;  // tasks that are stopped for that
  std::set<std::string> runAgain_;   // tasks that are over, and their containers run
  std::set<std::string> revived_;    // tasks whose containers have ended before their start
  std::map<std::string, base::Time> pausedUntil_;  // tasks of which a step has failed
  size_t making_ = 0;
  std::set<std::pair<Instant, std::string>> waiting_;  // tasks that wait for their turn to be made
  std::map<std::string, std::string> nowhere_;  // services that found no node just now, and why
  Instant latest_{0};                           // that a task was created
  base::Scope steps_;
};

}  // namespace services
