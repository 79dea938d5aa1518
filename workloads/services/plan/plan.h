#pragma once

// What has to be done next so that the tasks of a service become what its spec says: scaled,
// restarted, replaced step by step in an update, sent back when that fails. Pure: the service, its
// tasks, its nodes and the time in, orders out. Nothing is remembered from one plan to the next, so
// that any node can go on where another one stopped.
//
// Each service has places: the slots 1, 2, 3, ... or, if it is global, the nodes that it may use.
// In each place there is one task that counts, those that it replaces until they have ended, and a
// few that were there before.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "workloads/services/spec/service.h"
#include "workloads/services/spec/task.h"

namespace services {

// What a node is for a service.
struct PlanNode {
  bool isLost = false;                 // with all that ran there
  bool keeps = true;                   // what is there may stay
  bool takes = true;                   // one of each global service
  std::set<std::string> evicted = {};  // tasks whose volume is being moved or restored, or has left
  Instant upSince{0};                  // as far as this leader has seen
  bool isPaused = false;
  bool isDrained = false;    // and the service's tasks do not stay with their data
  bool hasOriginal = false;  // of a volume whose name the replicas share
  bool hasReported = true;   // its containers
};
using PlanNodes = std::map<std::string, PlanNode>;  // by id

struct Order {
  enum class What {
    make,    // a new task in this place
    revive,  // one that an update has stopped, as if it was new
    start,   // one that was made and waits for this
    stop,    // and keep it as history
    remove,  // and forget it
  };
  What what = What::make;
  std::string task = {};  // that it is about; of a new one none
  uint64_t slot = 0;
  std::string node = {};      // of a new one: only there; empty: anywhere
  Instant notBefore{0};       // a new one is started
  bool waits = false;         // a new one, for a start
  std::string revision = {};  // of a new one; empty: that of the service
  bool operator==(const Order&) const = default;
};

struct Plan {
  std::vector<Order> orders;
  std::optional<UpdateStatus> status;  // that is to be kept from now on
  bool rollsBack = false;              // the spec becomes the one before
  Instant next = Instant::max();       // when to look again, though nothing has changed
};

// Of tasks that have ended, in each place: swarm mode's TaskHistoryRetentionLimit.
inline constexpr uint64_t usuallyKept = 5;

// `tasks`: of this service alone. `staysWithData`: a slot's tasks all run on the node of its
// volume.
Plan plan(const Service& service, std::span<const Task* const> tasks, const PlanNodes& nodes,
          Instant now, uint64_t kept = usuallyKept, bool staysWithData = false);

// Returns whether the task is that of a step, and has succeeded.
bool isFinishedStep(const Service& service, const Task& task);
// Returns whether the task is a finished step, or has completed the current run of its job.
bool hasDoneItsWork(const Service& service, const Task& task);
// Returns the time from which Service::hasUnfinishedStep is to be set, or Instant::max() if it is
// to be cleared. Returns nothing while the state of a task is unknown.
std::optional<Instant> unfinishedSince(const Service& service, std::span<const Task* const> tasks);

// How many of its tasks serve, how many should, and how many of a job's or a step's are complete. A
// task that is being stopped or whose node is in `lostNodes` (by ID) does not serve, whatever its
// last state.
struct Progress {
  uint64_t running = 0, desired = 0, completed = 0;
};
Progress progressOf(const Service& service, std::span<const Task* const> tasks,
                    const std::set<std::string>& lostNodes = {});

}  // namespace services
