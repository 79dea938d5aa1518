#pragma once

// Tells clients of nodes that come, go, fail, are reached or are set otherwise: events of the type
// "node", with what has changed, before and after.

#include <cstdint>
#include <map>
#include <string>

#include "cluster/catalog/controller.h"
#include "workloads/orchestrator/move/draining.h"
#include "workloads/services/store/service_events.h"

namespace services {

class NodeEvents {
 public:
  // All must outlive it.
  struct Parts : catalog::Runtime {
    const orchestrator::Draining& draining;
    ServiceEvents& events;
    bool isOn = true;  // clients see an active swarm
  };
  explicit NodeEvents(Parts parts);

  // This host's containers reach those of that node in another way than before.
  void reached(const cluster::Node& node, const char* before, const char* now);
  // This host shows a certificate that ends soon; `until`: seconds since 1970.
  void expiring(const std::string& certificate, int64_t until);

 private:
  std::string ownName() const;
  using Facts = std::map<std::string, std::string>;  // "name", "state", "availability", "role"
  void reconcile();
  void compareNodes();
  void compareDrains();
  void tell(const cluster::NodeId& node, const char* action, Facts facts);

  Parts parts_;
  std::map<cluster::NodeId, std::string> drains_;  // how far each was when it was last told
  std::map<cluster::NodeId, Facts> known_;
  catalog::Controller controller_;
};

}  // namespace services
