#pragma once

// Evaluates the rules on every node, stores the decisions, and passes this process's own changes to
// the hooks. It writes nothing while no alert changes.

#include <functional>
#include <string>

#include "cluster/catalog/object_store.h"
#include "operations/alerts/ledger.h"

namespace alerts {

// How long a node waits before it evaluates, after it has entered a cluster or regained a quorum.
// Until then it may have outdated records and objects.
inline constexpr seconds settlingTime(10);

class Monitor {
 public:
  struct Deps : catalog::Runtime {
    catalog::ObjectStore& store;  // must outlive it
    std::function<Facts(const Rules& rules)> observe;
    std::function<void(const hooks::Event& event)> notify;
  };
  explicit Monitor(Deps deps);

 private:
  base::Task<> reconcile();
  base::Task<> updateLedger(LedgerChange change);
  base::Task<> storeOutage(LedgerChange change);
  void sendNotifications();

  Deps deps_;
  Timers timers_;
  base::Time regainedQuorumAt_;
  bool hadQuorum_ = true;
  std::string sender_;  // random; drawn before the first write
  Outbox outbox_;
  catalog::Controller controller_;
};

}  // namespace alerts
