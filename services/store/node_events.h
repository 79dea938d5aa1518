#pragma once

// Tells clients of nodes that come, go, fail, are reached or are set otherwise: events of the type
// "node", with what has changed, before and after.

#include <cstdint>
#include <map>
#include <string>

#include "base/loop.h"
#include "catalog/record_feed.h"
#include "cluster/nodes.h"
#include "orchestrator/move/draining.h"
#include "services/store/service_events.h"

namespace services {

class NodeEvents {
 public:
  // All must outlive it.
  NodeEvents(base::Loop& loop, const cluster::Nodes& nodes, const orchestrator::Draining& draining,
             ServiceEvents& events)
      : loop_(loop),
        nodes_(nodes),
        draining_(draining),
        events_(events),
        look_(loop),
        lookAtDrains_(loop) {}
  NodeEvents(const NodeEvents&) = delete;
  NodeEvents& operator=(const NodeEvents&) = delete;

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);
  // This host's containers reach those of that node in another way than before.
  void reached(const cluster::Node& node, const char* before, const char* now);
  // This host shows a certificate that ends soon; `until`: seconds since 1970.
  void expiring(const std::string& certificate, int64_t until);

 private:
  std::string ownName() const;
  using Facts = std::map<std::string, std::string>;  // "name", "state", "availability", "role"
  void look();
  void lookAtDrains();
  void tell(const cluster::NodeId& node, const char* action, Facts facts);

  base::Loop& loop_;
  const cluster::Nodes& nodes_;
  const orchestrator::Draining& draining_;
  ServiceEvents& events_;
  std::map<cluster::NodeId, std::string> drains_;  // how far each was when it was last told
  std::map<cluster::NodeId, Facts> known_;
  uint64_t revision_ = 0;  // of the nodes, as known
  base::Time enteredAt_;
  base::Timer look_, lookAtDrains_;
};

}  // namespace services
