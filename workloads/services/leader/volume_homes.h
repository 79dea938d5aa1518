#pragma once

// Keeps tasks on the node that has their volumes.
//
// Records show which nodes have a volume, but a node that is down when the cluster starts has no
// records. The leader therefore stores each volume's node in the object `volume-homes` before a
// task starts with it. The object also has the nodes of absolute bind mounts.

#include <map>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_index.h"
#include "cluster/catalog/object_store.h"
#include "cluster/records.h"
#include "workloads/orchestrator/move/draining.h"
#include "workloads/services/spec/bind_homes.h"
#include "workloads/services/spec/task_volumes.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class VolumeHomes : public orchestrator::TaskPins {
 public:
  struct Parts : catalog::Runtime {
    const cluster::Records& records;
    catalog::ObjectStore& store;
    const catalog::ObjectIndex& held;
    const catalog::ContainerIndex& index;
    const ServiceDirectory& directory;
    const scheduler::Scheduler& scheduler;
  };
  // All parts must outlive it.
  explicit VolumeHomes(Parts parts);

  // Returns volumesOf() without the existing volumes whose data is not on one node.
  TaskVolumes localVolumesOf(const Service& service, const Task& task) const;
  // Whether the service's tasks stay on a drained node and wait for a lost one.
  bool staysWithData(const Service& service) const;
  // Whether all local volumes of its first slot fail over.
  bool failsOver(const Service& service) const;
  // Whether a volume of the task is being moved or restored, or has a new home.
  bool evicts(const Service& service, const Task& task) const;
  // Whether something other than a scheduled job uses one of the service's volumes on that node.
  bool mountsApplicationVolume(const Service& service, const std::string& node) const;
  std::string whyItStays(const catalog::ContainerIndex::Entry& container) const override;

  struct Home {
    std::string volume, node, nodeName;  // node is empty for a new volume
    bool isSilent = false;               // the node has not reported its containers
    bool isHeld = false;                 // the volume is being moved or restored
    bool hasLeft = false;                // the node was removed from the cluster
    bool isManaged = false;              // it has a storage policy
    std::string replicaNode = {};        // the name of a node that has a replica
    bool isDevice = false;               // it has driver options, so it cannot move
    bool isLost = false;                 // the node no longer has its data
  };
  // `previous` and `assigned` are as in VolumeEvidence.
  Home find(const std::string& volume, const Task* previous, std::string assigned) const;

  // Returns the nodes that have the volume, in the order of VolumeEvidence.
  std::vector<std::string> holdersOf(const std::string& volume) const;
  // Returns the node on which a single replica last used the volume, or else the one that had it
  // before replicas created empty ones elsewhere, or an empty string.
  std::string originalOf(const std::string& volume) const;
  std::string originalOf(const Service& service) const;

  // Returns the node on which the task's slot last started with its bind mount, or an empty string.
  std::string bindHomeOf(const Service& service, const Task& task,
                         const TaskVolumes& volumes) const;
  // The same for keys of bindKeyOf(), whose service need not exist yet.
  std::string bindHomeOf(const std::string& stack, const std::vector<std::string>& keys) const;

  // Returns the node on whose cluster address the template publishes a port, or an empty string.
  std::string portHomeOf(const rapidjson::Value& taskTemplate) const;

  // Returns an empty string for a node that has left the cluster.
  std::string nameOf(const std::string& node) const;
  bool isStored(const std::string& volume) const { return stored_.contains(volume); }
  // Returns false if the homes could not be stored, as without a quorum.
  base::Task<bool> store(std::vector<std::string> volumes, std::string node);

 private:
  using Homes = StoredHomes;

  bool hasService(const std::string& name) const;
  VolumeEvidence::Node stateOf(const std::string& node) const;
  base::Task<> write();

  Parts parts_;
  Homes stored_;
  Homes unwritten_;
  catalog::Controller writes_;
};

// Returns the message for a task that cannot run on its volume's node. `obstacle` completes the
// sentence "The node ...".
std::string whyPendingAt(const VolumeHomes::Home& home, const std::string& obstacle);

}  // namespace services
