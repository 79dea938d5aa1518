#pragma once

// A service as the cluster keeps it: an object of the cluster as a whole (cluster/object_service.h)
// under the key service/<id>, whose value is JSON. Who drives services writes how an update goes;
// all else comes from clients. A value; pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/object_kind.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/task.h"

namespace services {

// How the last update, or rollback, goes.
struct UpdateStatus {
  enum class State {
    none,
    updating,
    paused,
    completed,
    rollbackStarted,
    rollbackPaused,
    rollbackCompleted
  };
  State state = State::none;
  Instant started{0};
  Instant completed{0};
  std::string message;
  uint64_t places = 0;  // whose tasks it replaces
  bool operator==(const UpdateStatus&) const = default;

  bool isRollback() const { return state >= State::rollbackStarted; }
  // Tasks are replaced.
  bool isUnderWay() const { return state == State::updating || state == State::rollbackStarted; }
  bool isPaused() const { return state == State::paused || state == State::rollbackPaused; }
  // An update also pauses after its canaries. Swarm mode's message is all that is stored of a
  // failure, so these words are part of the format.
  static constexpr std::string_view dueToFailure = " due to failure or early termination of task ";
  bool isPausedByFailure() const {
    return isPaused() && message.find(dueToFailure) != message.npos;
  }
  bool isPausedByCanaries() const { return isPaused() && !isPausedByFailure(); }
};
// As the API has it: "rollback_started"; empty for none.
std::string_view nameOf(UpdateStatus::State state);

// The TaskTemplate of a revision, JSON.
struct Template {
  std::string revision;
  std::string json;
  bool isRestricted = false;  // a non-admin wrote it, so each of its tasks is judged again
  bool operator==(const Template&) const = default;
};

// The last run of a scheduled job service. Times are seconds since 1970.
struct ScheduledRun {
  std::string id;
  int64_t scheduledAt = 0;  // 0 for a run on request
  int64_t startedAt = 0;
  bool isActive = false;
  // The slots up to this one have had a task on a node. A global job counts its nodes.
  uint64_t placedSlots = 0;
  int64_t placedAt = 0;  // of the first task
  bool operator==(const ScheduledRun&) const = default;
};

struct Service {
  std::string id;
  uint64_t index = 0;  // of the object's version

  // ---- kept
  std::string spec;      // ServiceSpec, JSON
  std::string previous;  // the one before; empty: there is none to go back to
  std::string created;   // RFC 3339
  std::string updated;
  // Of the version with which a client last wrote the spec: who has seen that one may write.
  uint64_t written = 0;
  UpdateStatus status;
  uint64_t iteration = 0;  // of a job, from 0 on
  std::string executed;    // a job, last; RFC 3339
  // Its step has run for a while and not finished. A new leader cannot learn that from the engine.
  bool hasUnfinishedStep = false;
  // Its job or step has completed in all slots, and must not run again until the spec is written.
  bool isCompleted = false;
  ScheduledRun run;
  // Whether a non-admin has ever changed its routeLabelsOf(), and the digest of those that an admin
  // has written since. A rollback to any others makes them a member's again.
  bool hasMemberEdits = false;
  std::string adoptedRoutes;
  // X-Registry-Auth of whoever wrote the spec, and the one before. Nobody is shown them.
  std::string auth;
  std::string previousAuth;
  std::vector<ServicePort> ports;   // those of the spec, with the numbers that they were given
  std::vector<Template> templates;  // of tasks that there may still be, the latest first

  // ---- read of the spec
  Spec asked;
  std::string revision;

  // JSON; that of its spec if the revision is not known any more.
  std::string_view templateOf(std::string_view revision) const;
  bool isRestricted(std::string_view revision) const;
  bool hasMemberRoutes() const;
  void adoptRoutes();
  bool operator==(const Service&) const = default;
};

// Returns the labels of the spec and of its containers that decide on routes and their protection.
std::map<std::string, std::string> routeLabelsOf(const std::string& spec);

// With this spec, and what is read of it. The template joins the others, of which only as
// many are kept as there is room for.
void setSpec(Service& service, const ServiceSpec& spec);

// The ports of its spec, with the numbers that they had already.
void keepPorts(Service& service);

std::string encode(const Service& service);
// Nothing for what is no such value.
std::optional<Service> decodeService(std::string_view id, uint64_t index, std::string_view value);

inline constexpr catalog::ObjectKind<Service> serviceKind{
    "service/",
    [](std::string_view id, const auto& stored) {
      return decodeService(id, stored.index, stored.value);
    },
    encode, true};

}  // namespace services
