#pragma once

// The leader's part: stores what the planner decides, drains nodes, and asks the providers which
// instances are terminated. Only the last of these works without a quorum.

#include "operations/pools/plan.h"
#include "operations/pools/site.h"

namespace pools {

class Leader {
 public:
  // `site` must outlive it.
  explicit Leader(Site& site);
  void wake() { controller_.wake(); }

 private:
  struct Inventory {
    base::Time listedAt;
    bool isListing = false;
    uint64_t errors = 0, delays = 0;  // in a row; throttling delays the next call but is no error
    std::set<std::string> terminated;
  };

  base::Task<> reconcile();
  base::Task<> storePlan();
  base::Task<> tend(Pool pool);
  base::Task<> setAvailability(cluster::NodeView node, std::string availability);
  base::Task<> collectSecrets();
  bool isListDue(const Pool& pool);
  base::Task<> list(Pool pool);

  Site& site_;
  Timers timers_;
  std::map<std::string, Inventory> inventories_;  // by pool
  std::set<std::string> updating_;                // nodes whose availability is being set
  std::set<std::string> unowned_;                 // secrets, in the last collection
  base::Time collectAt_;
  catalog::Controller controller_;
};

}  // namespace pools
