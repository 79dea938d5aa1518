#pragma once

// The places of a service, and who is and was there. Pure.

#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "workloads/services/plan/plan.h"

namespace services {

struct Place {
  std::vector<const Task*> tasks;  // the latest first; none that is to be forgotten
};
// By slot, or by node if the service is global.
using PlaceKey = std::pair<uint64_t, std::string>;
using Places = std::map<PlaceKey, Place>;

Places placesOf(const Service& service, std::span<const Task* const> tasks);

// Whether one is that has ended so, if the place had as many `attempts` with it.
bool isFollowed(const RestartPolicy& policy, bool isOfJob, bool hasFailed, uint64_t attempts);

// When a task that has ended by itself is followed by another one: nothing if it is not. `place`:
// where it was the latest.
std::optional<Instant> restartOf(const RestartPolicy& policy, const Place& place, bool isOfJob);

// Returns whether a place's last task has failed, and the restart policy allows no other.
bool hasGivenUp(const Service& service, const Places& places);

// Returns the revision of new tasks. It is the service's own, unless its update has paused before
// any container of it could start, or take over if it starts first: a task that ends is then
// replaced as it was.
std::string revisionToRun(const Service& service, const Places& places);

// Returns when the next task of this revision may be created in `place`. A task is created at once
// and only started after the restart delay, unless its predecessor was rejected: then creating it
// is the step that fails, and the pause doubles with each rejection in a row. It is reset when a
// node comes up, at `nodeUp`, because that node may have what the others lack.
Instant creationTime(const Service& service, const std::string& revision, const Place& place,
                     Instant nodeUp = Instant(0));

// Orders to forget what is too old to be shown: all but the last `kept` that ended in each place.
void forgetOld(const Service& service, const Places& places, uint64_t kept,
               std::vector<Order>& orders);

// Of a service that asks to be rebalanced and is at rest: orders one task to relieve another on a
// node that has at least two more, or says when to look again.
void planMove(const Service& service, const Places& places, const PlanNodes& nodes, Instant now,
              Plan& plan);

Plan planJob(const Service& service, const Places& places, const PlanNodes& nodes, Instant now,
             uint64_t kept);
// Whether the place of a scheduled job has had its one attempt in the active run. A task on a lost
// node may still be running, and is unknown after a restart of the cluster.
bool isRunOnce(const Service& service, uint64_t slot, const Place& place);
// Whether the task may have started.
bool wasPlaced(const Task& task);

}  // namespace services
