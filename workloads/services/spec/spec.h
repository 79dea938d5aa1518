#pragma once

// What a service is to be, as far as we act by it: read from the ServiceSpec of Docker's API, whose
// JSON is kept as the client wrote it (service.h). Defaults are those of swarm mode. Pure.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "docker/protection.h"
#include "labels/autoscale.h"
#include "labels/resources.h"

namespace services {

using std::chrono::nanoseconds;

enum class Mode { replicated, global, replicatedJob, globalJob };
inline bool isJob(Mode mode) {
  return mode == Mode::replicatedJob || mode == Mode::globalJob;
}
// Whether it has one task on each node.
inline bool isGlobal(Mode mode) {
  return mode == Mode::global || mode == Mode::globalJob;
}

// How tasks are replaced when the spec has changed, or goes back.
struct UpdatePolicy {
  enum class OnFailure { pause, goOn, rollBack };

  uint64_t parallelism = 1;                      // tasks at a time; 0: all
  nanoseconds delay{0};                          // after each task, before the next one
  nanoseconds monitor{std::chrono::seconds(5)};  // for so long a new task may fail
  OnFailure onFailure = OnFailure::pause;
  double maxFailureRatio = 0;
  bool startsFirst = false;  // the new task runs before the old one is stopped
  bool operator==(const UpdatePolicy&) const = default;
};

// What becomes of a task that has ended.
struct RestartPolicy {
  enum class Condition { none, onFailure, any };

  Condition condition = Condition::any;
  nanoseconds delay{std::chrono::seconds(5)};
  uint64_t maxAttempts = 0;  // 0: any number
  nanoseconds window{0};     // in which attempts are counted; 0: all of them
  bool operator==(const RestartPolicy&) const = default;
};

struct ServicePort {
  std::string protocol = "tcp";
  uint16_t target = 0;     // of the container
  uint16_t published = 0;  // 0: whichever is free
  bool onHost = false;     // on the task's own host alone (mode=host)
  bool operator==(const ServicePort&) const = default;
};

// One of TaskTemplate.Networks.
struct ServiceNetwork {
  std::string target;  // its name or id
  std::vector<std::string> aliases;
  bool operator==(const ServiceNetwork&) const = default;
};

struct Spec {
  std::string name;
  Mode mode = Mode::replicated;
  uint64_t replicas = 1;     // of jobs: how many tasks are to end well
  uint64_t concurrency = 0;  // of jobs: how many run at a time
  UpdatePolicy update, rollback;
  RestartPolicy restart;
  // A task that exits with status 0 has succeeded: it is not restarted, and no client expects it at
  // a port or a route.
  bool isStep = false;
  bool isScheduled = false;              // a job that has tasks only for the runs of its schedule
  std::vector<std::string> dataVolumes;  // those of a stack's relative bind mounts
  std::vector<ServicePort> ports;
  std::vector<ServiceNetwork> networks;
  bool hasVirtualIps = true;             // or names mean its tasks (endpoint mode dnsrr)
  std::vector<std::string> constraints;  // as they are written, "node.role==worker"
  std::vector<std::string> spreadOver;   // keys, "node.labels.zone"
  std::vector<std::string> platforms;    // "linux/arm64", one of which a node has to be; none: any
  uint64_t maxPerNode = 0;               // 0: any number
  labels::Resources reserve;             // on its node
  // By labels of its containers.
  std::vector<std::string> dependsOn;  // services that have to run before its first task
  std::optional<labels::Autoscale> autoscale;
  uint64_t canaries = 0;  // tasks after which an update waits for a word; 0: it does not
  std::chrono::milliseconds watch{0};  // how often its image is looked for; 0: never
  // By labels of its own (clone.h): names or ids; empty: none.
  docker::Protection protection = docker::Protection::none;
  std::string cloneOf, answeredBy;
  uint32_t answeredShare = 100;  // per cent of what comes
  // For so long the tasks that an update has stopped are there for a rollback to start again.
  std::optional<std::chrono::milliseconds> keepsOld;
  // By then each task of an update runs, or it counts as one that failed.
  std::chrono::milliseconds progressDeadline = std::chrono::minutes(10);
  // When no task has changed for so long, one may move to a node that has fewer; nothing: never.
  std::optional<std::chrono::milliseconds> rebalancesAfter;
  uint64_t leastReplicas = UINT64_MAX;  // more than so many run only as far as there is room
  std::string madeOf;  // NODE/CONTAINER, ids, if it has a template (container_template.h)
  bool operator==(const Spec&) const = default;
};

struct ServiceSpec;  // spec_json.h

// Ignores members that are invalid.
Spec readSpec(const ServiceSpec& spec);

bool isOnHostNetwork(const Spec& spec);

// Returns the mode as it is written, which the labels of swarm-cronjob do not change.
Mode givenMode(const ServiceSpec& spec);

// Fails with dockerd's error if no service can be created from the spec. The name may be missing.
base::Status validate(const ServiceSpec& spec);

// Returns what drover does differently than the spec requests.
std::vector<std::string> warningsOf(const Spec& spec);

// Returns the spec as it is stored and shown, with the members that swarm mode fills in.
ServiceSpec normalizedSpec(ServiceSpec spec);
// Adds the defaults of all other members (insertDefaults).
ServiceSpec specWithDefaults(ServiceSpec spec);
// Adds the defaults of its Mode, which earlier versions of droverd did not store.
ServiceSpec specWithMode(ServiceSpec spec);

// Returns a hash of the constraints and platforms, which is 0 if there are none.
uint64_t constraintsHash(const Spec& spec);

// Returns 16 hexadecimal digits that change only if the spec's tasks must be replaced.
std::string revisionOf(const ServiceSpec& spec);

}  // namespace services
