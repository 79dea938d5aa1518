#pragma once

// Keeps services as their specs say. One node does that for the whole cluster: the one that the
// object `service-driver` names, for as long as it sees a majority. When it fails, the living node
// with the least id writes itself there instead, and goes on from what the other one has told and
// from the containers that there are. Which of two that try comes first the object decides, so
// there is never a second one with a majority.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_store.h"
#include "workloads/orchestrator/failover/lost_hosts.h"
#include "workloads/scheduler/scheduler.h"
#include "workloads/services/leader/task_runner.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class ServiceController {
 public:
  struct Parts : catalog::Runtime {
    catalog::ObjectStore& store;
    const catalog::ContainerIndex& index;
    ServiceDirectory& directory;
    scheduler::Scheduler& scheduler;
    orchestrator::LostHosts& hosts;
    TaskRunner& runner;
    const VolumeHomes& homes;
    std::function<uint64_t()> kept;  // tasks of each place that have ended
  };
  // All must outlive it.
  explicit ServiceController(Parts parts);
  // A task of the service has changed.
  void changed(const std::string& service);
  // Whether a service that we do not know is gone.
  bool knowsServices() const;

 private:
  bool leads() const { return parts_.leadership.isServiceLeader(); }
  void reset();
  void supervise();
  void compareNodes();
  bool mayTakeOver() const;
  base::Task<> takeOver();
  void adoptAll();
  void resign();
  bool hasClockJumped() const;
  std::optional<UpdateStatus> statusByOurClock(const Service& service);
  bool isSynced();
  base::Task<> work();
  base::Task<> workOn(std::string id);
  std::vector<Order> ordersFor(const std::string& id);
  std::vector<Order> removals(const std::string& service);
  PlanNodes nodesFor(const Service& service, bool staysWithData);
  base::Task<> keepStatus(std::string id, uint64_t written, UpdateStatus status, bool rollsBack);
  void watchStep(const Service& service, std::span<const Task* const> tasks);
  void watchCompletion(const Service& service, std::span<const Task* const> tasks);
  base::Task<> keepCompletion(std::string id, uint64_t index);
  base::Task<> keepStepState(std::string id, bool isUnfinished);
  base::Task<> keep(std::string id, const std::function<bool(std::optional<Service>&)>& change);

  Parts parts_;
  bool isTakingOver_ = false;
  bool isSynced_ = false;                         // which tasks there are
  base::Time since_;                              // when we began to drive
  Instant sinceByDate_{0};                        // the same by the wall clock
  Instant bootedAt_{0};                           // by the wall clock as it was then
  std::set<std::string> ahead_;                   // services whose update began later than that
  base::Time inMinorityAt_;                       // when we last saw no majority
  std::set<std::string> changed_;                 // services to look at
  std::map<std::string, Instant> due_;            // services, and when to look at them anyway
  std::map<cluster::NodeId, std::string> fleet_;  // the nodes as they were when we looked last
  std::map<cluster::NodeId, Instant> upSince_;
  std::set<std::string> writing_;              // services whose status is being written
  std::set<std::string> removed_;              // services that were removed while we knew them
  std::map<std::string, base::Time> unknown_;  // of whose tasks we know, and since when
  catalog::Controller planner_;
  catalog::Controller supervisor_;  // the election, deadlines and retries
};

}  // namespace services
