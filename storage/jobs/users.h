#pragma once

// The containers that use volumes.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "storage/model/bind_mounts.h"
#include "storage/worker/site.h"

namespace storage {

struct User {
  cluster::Node node;
  std::string id, name, state;
  labels::Labels labels;
  int64_t created = 0;
  std::vector<std::string> written;               // the volumes that it mounts writable
  std::map<std::string, std::string> paths = {};  // where it mounts those, by volume
  std::vector<BindMount> binds = {};
  std::vector<std::string> mounted = {};  // also the read-only ones, and those of `reached`
  // The directories below one of its writable bind mounts. It is paused with their own writers, but
  // joins no group.
  std::vector<std::string> reached = {};
  // The directories of which it mounts only subdirectories. It joins no group with them either,
  // because other applications have their data there too.
  std::set<std::string> partial = {};

  bool isActive() const { return state == "running" || state == "paused" || state == "restarting"; }
  bool isTask() const { return labels.contains("com.docker.swarm.task.id"); }
  bool hasEnded() const { return state == "exited" || state == "dead"; }
  bool isEndedTask() const { return isTask() && hasEnded(); }
  // Whether its labels apply to their service rather than the other's. A failed update leaves a
  // newer container beside the one that runs.
  bool supersedes(const User& other) const {
    if (isActive() && other.hasEnded()) return true;
    if (hasEnded() && other.isActive()) return false;
    return std::pair(created, !hasEnded()) > std::pair(other.created, !other.hasEnded());
  }
  // Returns SERVICE.SLOT for a task, and an empty string for other containers.
  std::string slot() const {
    const auto task = labels.find("com.docker.swarm.task.name");
    return task == labels.end() ? "" : task->second.substr(0, task->second.rfind('.'));
  }
  bool writes(const std::string& volume) const;
};

// By the records: the containers on that node that mount the volume, or a part of the directory.
std::vector<const catalog::ContainerIndex::Entry*> recordedUsersOn(const Site& site,
                                                                   const cluster::NodeId& node,
                                                                   const std::string& name);
// Returns the names of its volumes, and of the directories of which it mounts a part.
std::vector<std::string> namesMountedBy(const Site& site,
                                        const catalog::ContainerIndex::Container& container);

// Asks this node's engine, because records can be late. The oldest come first.
base::Task<std::vector<User>> usersHere(Site& site, std::vector<std::string> names);
// The same, but for a shared volume it asks every node.
base::Task<std::vector<User>> usersOf(Site& site, std::vector<Volume> volumes);
// Returns those that are active and mount one of the volumes writable.
base::Task<std::vector<User>> writersOf(Site& site, std::vector<Volume> volumes);
// Returns nothing if there is no record of it.
std::optional<User> recordedUser(const Site& site, const catalog::ContainerIndex::Entry& entry);

std::vector<std::string> idsOf(const std::vector<Volume>& volumes);

// By the records: the IDs of the containers that run with the volume on this node, except tasks and
// those that a stop would remove.
std::vector<std::string> stoppableUsersHere(const Site& site, const std::string& name);
// Stops the containers that ran, and then waits until nothing uses the volumes. Tasks are stopped
// by their service, because the volumes are held.
base::Task<> stopUsers(Site& site, std::vector<Volume> volumes, std::vector<Follower> containers);
// Throws base::ApiError if stopping one of them would remove it, as with --rm.
base::Task<> requireRestartable(Site& site, std::vector<User> users);
// Throws base::ApiError for a running task that can write to one of the volumes through a directory
// above it, because a restore does not stop that.
void refuseTaskAbove(const User& user, const std::vector<Volume>& volumes);
// Throws base::ApiError for the running task of a job, which its service does not stop for a
// volume.
void refuseJobTask(const Site& site, const catalog::ContainerIndex::Entry& user);
// Throws base::ApiError for a running task that mounts the volume but is not held back with it.
void refuseUnboundTask(const Site& site, const catalog::ContainerIndex::Entry& user,
                       const Volume& volume);

// A home has this record for each container that its kept restart policy wants to run. It may be
// stopped for now, as after a reboot, and its successor must still start.
inline constexpr std::string_view wantedRecords = "wanted/";

// What has to change its node together with a volume.
struct Cargo {
  std::vector<std::string> volumes;  // names, in order
  std::vector<Follower> containers;  // without tasks
  std::vector<std::string> tasks;    // their containers
  std::string obstacle;              // why it cannot leave, if so
  bool lacksSpec = false;            // the obstacle is only that a spec has not been published yet
};
// Waits for the records of this node's latest changes. Throws base::ApiError if droverd has not
// recorded all of its containers since it started, because cargoOf() would leave them behind.
base::Task<> requireOwnRecords(Site& site);
// By the records, so it also works for a node that is down.
Cargo cargoOf(const Site& site, const Volume& volume);
// Returns why the containers cannot run on that node, or an empty string.
std::string whyCargoDoesNotFit(Site& site, const Cargo& cargo, const std::string& node);

}  // namespace storage
