#pragma once

// Fences the containers of failover volumes early. A node that is cut off from the majority
// freezes them, which takes no time and can be undone, so the others need not wait for
// fence_after and a graceful stop. A frozen container either continues once this node has proved
// that it is still the home, or is killed. It never runs again to handle a stop signal.

#include <map>
#include <optional>
#include <string>

#include "storage/worker/site.h"

namespace storage {

// How long the leader waits after it has found a node down whose status says that it freezes.
milliseconds frozenWithin(const orchestrator::HealingSettings& settings);

class Freezer {
 public:
  explicit Freezer(Site& site);

  bool isFrozen(const std::string& container) const { return frozen_.contains(container); }
  base::Task<> kill(std::string container);

 private:
  void reconcile();
  void announce();
  base::Task<> freeze(std::string container);
  base::Task<> thaw(std::string container);
  base::Task<bool> isStillHome(std::string container);
  base::Task<catalog::NodeReply> post(std::string container, std::string action);
  base::Task<> save();

  Site& site_;
  bool hasLeft_ = false;
  std::optional<base::Time> cutOffSince_;
  std::map<std::string, bool> frozen_;  // whether it ran, or was paused by a user
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
