#pragma once

// The list of the cluster's firing and recently resolved alerts. Every change is a compare-and-set,
// and only the process whose change is stored sends a notification. That makes one notification
// for each change, however many nodes decide on it. Pure.

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "clients/api/alerts.h"
#include "operations/alerts/evaluation.h"
#include "workloads/hooks/event.h"

namespace alerts {

// They keep the object below the limit of 1 MiB. Further alerts wait until there is room.
inline constexpr size_t maxFiringAlerts = 400, maxResolvedAlerts = 100;

struct LedgerChange {
  Decisions decisions;
  Alerts outages;     // that have ended; see outageKind
  Silences silences;  // the unexpired ones
  std::string sender;
  int64_t now = 0;  // seconds since 1970
};

// Applies what the ledger does not have yet, and returns whether that was anything.
bool applyChange(Alerts& ledger, const LedgerChange& change);

// Remembers which of its changes a process has sent.
class Outbox {
 public:
  // Returns an event for each change by `sender` that the previous call did not see.
  std::vector<hooks::Event> takeNew(const Alerts& alerts, const std::string& sender);

 private:
  std::set<std::pair<std::string, bool>> sent_;  // the ID, and whether the alert was firing
};

// Returns the events that bring a receiver up to date that has lost or missed notifications: those
// of the firing and the recently resolved alerts that were sent. `now`: seconds since 1970.
std::vector<hooks::Event> eventsToRepeat(Alerts alerts, bool hasQuorum, int64_t now);

// Returns the JSON of GET /drover/alerts. `silences`: the unexpired ones.
api::AlertList shownAlerts(Alerts alerts, const Silences& silences,
                           const std::set<std::string>& downNodes);

}  // namespace alerts
