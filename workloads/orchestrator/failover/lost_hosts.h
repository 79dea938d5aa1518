#pragma once

// Whether a node that is down is lost with its host, and with all that ran there: its droverd may
// be away alone. A host that stands answers a connection at once, be it that nobody listens there.
// It is asked as soon as its node is suspect, so the answer is there when that counts as down.

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "cluster/nodes.h"
#include "workloads/orchestrator/failover/lost_after.h"

namespace orchestrator {

// For two minutes after its boot, a host considers no other as lost: after a power failure, they
// are on their way.
bool hasJustBooted();

class LostHosts {
 public:
  // All must outlive it.
  LostHosts(base::Loop& loop, const cluster::Nodes& nodes, const LostAfter& lostAfter,
            base::Log& log);
  LostHosts(const LostHosts&) = delete;
  LostHosts& operator=(const LostHosts&) = delete;

  // As its answer told last; it is asked every few seconds for as long as somebody wants to know.
  // One that is up is not silent.
  bool isSilent(const cluster::Node& node);
  // Whether it is silent, and has been down for as long as its label io.drover.lost-after asks.
  bool isLost(const cluster::Node& node);
  // How long it has been down beyond that delay, since this was first asked; 0 for one that is up.
  base::milliseconds downFor(const cluster::NodeId& node) const;
  // Forgets what was found while this node was cut off itself, once it is back. To be called now
  // and then.
  void followMajority();
  void clear();
  // Calls `listener` whenever a host does not respond.
  void onSilence(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

 private:
  struct Host {
    bool isLost = false;
    std::optional<base::Time> downSince;
    bool isAsked = false;
    base::Time askAt;
  };
  base::Task<> ask(cluster::Node node);

  base::Loop& loop_;
  const cluster::Nodes& nodes_;
  const LostAfter& lostAfter_;
  std::map<cluster::NodeId, Host> hosts_;
  std::vector<std::function<void()>> listeners_;
  bool hadMajority_ = true;
  base::Scope tasks_;
};

}  // namespace orchestrator
