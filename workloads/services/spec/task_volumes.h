#pragma once

// Which named volumes hold a task's data, and which node has that data. Pure.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/json.h"
#include "workloads/services/spec/service.h"
#include "workloads/services/spec/task.h"
#include "workloads/services/spec/task_request.h"

namespace services {

enum class VolumeScope : uint8_t {
  none,     // no named volume, or one whose name differs for each task or node
  perNode,  // each node has its own: replicas share the name, or it only mounts a device
  single,   // it exists once, and its data is on one node
};
// `mount` is an element of ContainerSpec.Mounts, with its templates not expanded.
VolumeScope scopeOf(const rapidjson::Value& mount, const Spec& spec);

// Returns false for a read-only mount, and for one of a socket, a device or the kernel's files.
bool mayHoldData(const rapidjson::Value& mount);

struct TaskVolumes {
  std::vector<std::string> single;   // their names
  std::vector<std::string> copied;   // those of which each node has its own, with its own data
  std::vector<std::string> devices;  // writable, with o=bind, and of this replica alone
  bool hasPerNode = false;
  bool hasBinds = false;
  std::vector<std::string> boundData;  // the sources of the bind mounts that may hold its data
  std::vector<std::string> written;    // the same, and the writable volumes of any scope
  bool mayStartEmpty = false;          // io.drover.volumes=empty
};
TaskVolumes volumesOf(const Service& service, const Task& task);

// Returns whether each slot has data to itself, which all nodes may be able to reach, as over NFS.
// Its next task must then wait for the previous one on whichever node.
bool hasExclusiveData(const Service& service);

// Returns the names of the volumes that the service mounts, also while it has no tasks. A name that
// has the slot in it is listed for the first 100 slots.
std::set<std::string> namedVolumesOf(const Service& service);

// Returns why the service cannot have its storage labels, or an empty string.
std::string storageFault(const Service& service);

// The node on which a task last started with a volume.
struct StoredHome {
  std::string node, nodeName;
  Instant since{0};
};

// What is known of one volume.
struct VolumeEvidence {
  enum class Node : uint8_t { reporting, silent, removed };

  std::vector<std::string> holders;  // the original first, and then the most recent user
  const Task* previous = nullptr;    // the latest task of this slot that was started
  std::string assigned = {};         // the node of another live task that mounts it
  StoredHome stored = {};
  Node storedNode = Node::reporting;
};
// Returns the ID of the node that has the volume's data, or an empty string for a new volume.
std::string homeOf(const VolumeEvidence& evidence);

}  // namespace services
