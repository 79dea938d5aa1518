#pragma once

// Containers of which there must never be two (io.drover.fence=strict): a node that is cut off from
// most others stops its own, and those who would make them again elsewhere wait until that is done.
// So the two halves of a split never both run one, as long as a droverd runs on the host that is
// cut off.

#include <optional>
#include <set>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "catalog/container_index.h"
#include "catalog/node_client.h"
#include "catalog/object_spread.h"
#include "cluster/nodes.h"
#include "cluster/object_service.h"
#include "orchestrator/model/healing_settings.h"

namespace orchestrator {

// For how long whoever makes such a container again waits after its node went down: until the node
// has noticed, waited, and stopped it.
inline base::milliseconds fencedWithin(const HealingSettings& settings) {
  constexpr base::milliseconds noticedAndStopped(10'000);
  return settings.fenceAfter + noticedAndStopped;
}

class Fencing {
 public:
  // What it is made of; all must outlive it.
  struct Parts {
    base::Loop& loop;
    catalog::NodeClient nodeClient;
    const cluster::Nodes& nodes;
    const cluster::ObjectService& objects;
    catalog::ObjectSpread& spread;
    const catalog::ContainerIndex& index;
    base::Log& log;
    HealingSettings settings;
  };
  explicit Fencing(Parts parts);

 private:
  void look();
  void stopAll();
  base::Task<> stop(std::string id);
  base::Task<> startAgain();

  Parts parts_;
  std::optional<base::Time> cutOffSince_, backSince_;
  std::set<std::string> stopped_;  // containers that we have stopped, and that may go on
  std::set<std::string> stopping_;
  base::Timer later_;
  base::Scope tasks_;
};

}  // namespace orchestrator
