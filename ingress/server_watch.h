#pragma once

// Probes the servers of the routes: a new one at once, and all of them periodically, so that the
// state of a route is known without requests. The results do not change where requests go.

#include <map>
#include <set>

#include "cluster/catalog/controller.h"
#include "ingress/routing/backend_probe.h"

namespace ingress {

class ServerWatch {
 public:
  // The runtime's members must outlive it.
  ServerWatch(const catalog::Runtime& runtime, BackendProbe probe);

  void setTargets(const std::set<ProbeTarget>& targets);
  const ProbeResults& results() const { return results_; }

 private:
  base::Task<> probeDue();

  base::Loop& loop_;
  BackendProbe probe_;
  std::map<ProbeTarget, base::Time> due_;  // the time of each target's next probe
  ProbeResults results_;
  catalog::Controller controller_;
};

}  // namespace ingress
