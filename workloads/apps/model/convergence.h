#pragma once

// Decides whether the services of a revision run as it asks. Pure.

#include <set>
#include <span>
#include <string>
#include <vector>

#include "workloads/services/spec/service.h"

namespace apps {

struct ServiceProgress {
  enum class State {
    ready,
    starting,
    blocked,  // its tasks wait for another service or for a node
    failing,  // its tasks keep failing, which may end when another service is ready
    failed,
    stopped,
  };

  std::string name;
  State state = State::starting;
  std::string message = {};
  uint64_t running = 0, desired = 0;
  bool isPending = false;            // the leader has not applied the revision to it yet
  services::Instant lastStart{0};    // of a task that runs
  services::Instant lastFailure{0};  // when the last failed task was created
};

struct Observation {
  services::Instant since, now;          // `since`: when the revision was applied
  bool isChanged = false;                // the revision has created or updated the service
  bool hasDeadline = false;              // the revision is under way
  std::set<std::string> lostNodes = {};  // by ID
  std::string reachProblem = {};         // why a route or port does not reach the service's tasks
  bool followsFailure = false;           // the revision before this one was not deployed
  bool hasChangedMiddlewares = false;    // the revision changes one of Traefik's
  services::Instant lastReady{0};        // its deadline counts from then at the earliest
};

ServiceProgress progressOf(const services::Service& service,
                           std::span<const services::Task* const> tasks, const Observation& seen);

struct Verdict {
  bool isFinal = false;
  std::string error = {};  // names the service that failed
};
Verdict verdictOf(std::span<const ServiceProgress> all);

}  // namespace apps
