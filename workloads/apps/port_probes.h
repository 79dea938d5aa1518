#pragma once

// Finds out whether the tasks of a service accept connections on the TCP ports that it publishes on
// every node. Only a deploy probes them.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/controller.h"
#include "ingress/ports/port_service.h"
#include "ingress/routing/backend_probe.h"
#include "workloads/apps/model/port_verdict.h"
#include "workloads/services/store/service_directory.h"

namespace apps {

class PortProbes {
 public:
  // All must outlive it.
  PortProbes(const catalog::Runtime& runtime, const services::ServiceDirectory& directory,
             ingress::PortService& ports);

  // Returns the published ports on which all running tasks of their service accept connections.
  base::Task<std::set<uint16_t>> findServedPorts(std::vector<const services::Service*> all) const;

  // Returns the latest results for the service's tasks, and probes those again that are due.
  std::vector<PortState> statesOf(const services::Service& service);

 private:
  // One published port of one task.
  struct Listener {
    services::ServicePort port;
    ingress::ProbeTarget target;  // its port is 0 until the task's node has opened one
    bool isOverdue = false;       // the node should have opened one by now
  };
  struct Result {
    ingress::ProbeResult result;
    base::Time time;
  };
  std::vector<Listener> listenersOf(const services::Service& service) const;
  std::string ownName() const;
  base::Task<> probeDue();

  base::Loop& loop_;
  const cluster::Nodes& nodes_;
  const services::ServiceDirectory& directory_;
  ingress::PortService& ports_;
  std::set<ingress::ProbeTarget> due_;
  std::map<ingress::ProbeTarget, Result> results_;
  catalog::Controller controller_;
};

}  // namespace apps
