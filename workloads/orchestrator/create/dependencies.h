#pragma once

// Where what a container depends on is by the word of the engines: a client may use what it was
// told of a moment ago, by way of another node, and what was made behind our back.

#include <deque>
#include <exception>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/task.h"
#include "cluster/catalog/locator.h"
#include "cluster/causality.h"
#include "labels/policy.h"
#include "overlay/model/network_directory.h"
#include "workloads/orchestrator/create/catch_up.h"
#include "workloads/orchestrator/create/create_claims.h"
#include "workloads/scheduler/scheduler.h"
#include "workloads/volumes/volume_claims.h"

namespace orchestrator {

class Dependencies {
 public:
  // All must outlive it.
  Dependencies(cluster::Causality& causality, CatchUp& catchUp, catalog::Locator& locator,
               const overlay::NetworkDirectory& networks, scheduler::Scheduler& scheduler,
               volumes::VolumeClaims& volumes)
      : causality_(causality),
        catchUp_(catchUp),
        locator_(locator),
        networks_(networks),
        scheduler_(scheduler),
        volumes_(volumes) {}

  // Tells placement. A volume that nobody has is made where the container goes: its name is
  // claimed, unless `claims` is nullptr. Of what else nobody has, the engine tells.
  base::Task<base::Status> learn(const labels::Policy& policy, CreateClaims* claims);

 private:
  // What is asked about in a row, by several at once.
  struct Round {
    std::deque<std::string> left;
    base::Status refusal;
    std::exception_ptr fault;
  };
  using Ask = base::Task<base::Status> (Dependencies::*)(const std::string&);

  base::Task<base::Status> askAbout(const std::vector<std::string>& objects, Ask ask);
  base::Task<> work(Round& round, Ask ask);
  base::Task<base::Status> learnContainer(const std::string& container);
  base::Task<base::Status> learnNetwork(const std::string& network);
  base::Task<base::Status> learnVolume(const std::string& volume, CreateClaims* claims);
  base::Task<base::Status> lookUp(catalog::Kind kind, const std::string& object);

  cluster::Causality& causality_;
  CatchUp& catchUp_;
  catalog::Locator& locator_;
  const overlay::NetworkDirectory& networks_;
  scheduler::Scheduler& scheduler_;
  volumes::VolumeClaims& volumes_;
};

}  // namespace orchestrator
