#pragma once

// A task: one container of a service, from the moment it is wanted until it is forgotten. The node
// that drives services (driver.h) tells of each in a record, task/<id>, by which all nodes answer
// clients. Pure.
//
// What stands in a record is also on the container's own labels, as far as it takes to know a task
// again when no record of it is left.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/container_record.h"
#include "cluster/catalog/record_kind.h"

namespace services {

// Since 1970; 0: never.
using Instant = std::chrono::nanoseconds;

// In swarm mode's order and words. A task goes back only when a rollback revives it.
enum class State : uint8_t {
  pending,    // there is no node for it yet
  assigned,   // to a node
  preparing,  // its container is being made
  ready,      // to be started
  starting,   // or not healthy yet
  running,
  complete,
  shutdown,
  failed,
  rejected,  // no container came of it
};
std::string_view nameOf(State state);
inline bool isOver(State state) {
  return state >= State::complete;
}

// What is wanted of it.
enum class Desired : uint8_t {
  ready,     // as soon as it may run, it is wanted running
  running,   // of jobs: until it is complete
  shutdown,  // stopped, and kept as history
  remove,    // gone
};

struct Task {
  std::string id;  // 25 characters, as those of nodes
  std::string service;
  // Where in its service: the slot, from 1 on; of global services none, but the node.
  uint64_t slot = 0;
  std::string node;      // id; empty until one is found
  std::string revision;  // of the spec that it is made of (revisionOf)
  std::string image;
  uint64_t iteration = 0;  // of a job
  // The constraints that its node was last seen to meet (constraintsHash).
  uint64_t constraints = 0;
  Desired desired = Desired::running;
  State state = State::pending;
  Instant created{0};
  Instant changed{0};    // its state
  Instant ran{0};        // since when it runs, or ran
  Instant notBefore{0};  // it is to be started
  std::string container;
  int exitCode = 0;
  std::string error;    // as `docker service ps` shows it
  std::string warning;  // shown in place of an empty error
  bool operator==(const Task&) const = default;
};

inline bool isWanted(const Task& task) {
  return task.desired <= Desired::running;
}
// Wanted, and not over.
inline bool isLive(const Task& task) {
  return isWanted(task) && !isOver(task.state);
}

std::string encode(const Task& task);
// Nothing for what is no record of a task.
std::optional<Task> decodeTask(std::string_view id, std::string_view json);

inline constexpr std::string_view taskRecords = "task/";
inline constexpr catalog::RecordKind<Task> taskKind{
    taskRecords, [](const cluster::NodeId&, std::string_view id, std::string_view json) {
      return decodeTask(id, json);
    }};

// Labels of the containers of tasks. All but the last are swarm mode's.
namespace label {
inline constexpr std::string_view task = "com.docker.swarm.task";
inline constexpr std::string_view taskId = "com.docker.swarm.task.id";
inline constexpr std::string_view taskName = "com.docker.swarm.task.name";
inline constexpr std::string_view nodeId = "com.docker.swarm.node.id";
inline constexpr std::string_view serviceId = "com.docker.swarm.service.id";
inline constexpr std::string_view serviceName = "com.docker.swarm.service.name";
inline constexpr std::string_view revision = "io.drover.service.revision";
// Only the tasks of a scheduled job have it.
inline constexpr std::string_view iteration = "drover.iteration";
}  // namespace label

// SERVICE.SLOT.ID, or SERVICE.NODE.ID: what its container is called.
std::string nameOf(const Task& task, std::string_view service);

// The task whose container this is, by its labels; nothing for any other container. Whether it is
// still wanted they do not tell.
std::optional<Task> taskOf(const std::string& container, const catalog::ContainerFacts& facts,
                           const std::string& node);

inline bool isToldToStop(const Task& task) {
  return task.desired == Desired::shutdown || task.desired == Desired::remove;
}

}  // namespace services
