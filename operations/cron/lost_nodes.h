#pragma once

// Tells whether the containers of a node can no longer be running a job.

#include <string>

#include "workloads/orchestrator/failover/lost_hosts.h"
#include "workloads/services/store/service_directory.h"

namespace cron {

struct LostNodes {
  const services::ServiceDirectory& services;
  orchestrator::LostHosts& hosts;

  // A host that does not respond is lost only after the delay of its label io.drover.lost-after.
  bool contains(const cluster::Node& node) const {
    return hosts.isSilent(node) ? hosts.isLost(node)
                                : services.lostNodes().contains(std::string(node.id.text()));
  }
};

}  // namespace cron
