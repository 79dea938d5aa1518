#pragma once

// Collects the facts from what this node has in memory. It asks neither the engine nor a peer.

#include <cstdint>
#include <map>
#include <string>

#include "operations/alerts/facts.h"
#include "operations/alerts/rule.h"
#include "operations/alerts/windows.h"
#include "operations/cron/module.h"
#include "operations/monitoring/module.h"
#include "operations/providers/module.h"
#include "storage/module.h"

namespace alerts {

class Observer {
 public:
  // All must outlive it.
  struct Sources {
    catalog::Context& context;
    const overlay::Module& overlay;
    const ingress::Module& ingress;
    const services::ServiceDirectory& services;
    const storage::Site& storage;
    const monitoring::Module& monitoring;
    const providers::Module& providers;
    cron::Requests& cron;
  };
  explicit Observer(Sources sources);
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  // Call it about once for each sample. It leaves out the containers unless a rule needs them.
  Facts observe(const Rules& rules);

 private:
  void countRestart(const std::string& id, const catalog::ContainerFacts& container);
  void addNodes(Facts& facts) const;
  void addUsage(Facts& facts, const Rules& rules) const;
  void addUnhealthy(Facts& facts) const;
  void addServices(Facts& facts) const;
  void addCrashes(Facts& facts) const;
  void addVolumes(Facts& facts) const;

  Sources sources_;
  // Every node counts failures, so that a new leader knows them.
  FailureWindow taskFailures_, containerFailures_;
  std::map<std::string, uint64_t> restarts_;  // of the containers that have any, by ID
  RequestWindow requests_;
};

}  // namespace alerts
